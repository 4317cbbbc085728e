#include "placement/leaders.h"

#include <gtest/gtest.h>

#include "placement/random_cluster_test.h"

namespace distkv::placement::test {
namespace {

constexpr std::uint64_t kLeaderCases = 200;

std::map<NodeId, std::uint64_t> leads(const Cluster& cluster) {
    std::map<NodeId, std::uint64_t> counts;
    for (const Keyspace& keyspace : cluster.keyspaces) {
        for (const Partition& partition : keyspace.partitions) {
            if (partition.leader) {
                ++counts[*partition.leader];
            }
        }
    }
    return counts;
}

std::map<NodeId, std::uint64_t> rates(const Cluster& cluster) {
    std::map<NodeId, std::uint64_t> sums;
    for (const Keyspace& keyspace : cluster.keyspaces) {
        for (const Partition& partition : keyspace.partitions) {
            if (partition.leader && partition.load) {
                sums[*partition.leader] += partition.load->requests_per_s;
            }
        }
    }
    return sums;
}

void elect_at_random(Cluster& cluster, base::Rng& rng) {
    for (Keyspace& keyspace : cluster.keyspaces) {
        for (Partition& partition : keyspace.partitions) {
            partition.leader = partition.replicas[rng.below(partition.replicas.size())];
        }
    }
}

std::vector<Transfer> apply_leaders(Cluster& cluster) {
    std::vector<Transfer> transfers = plan_leaders(cluster);
    for (const Transfer& transfer : transfers) {
        apply(transfer, cluster);
    }
    return transfers;
}

// Names a partition whose leader has no replica of it. Returns an empty text if there is none.
std::string leader_faults(const Cluster& cluster) {
    for (const Keyspace& keyspace : cluster.keyspaces) {
        for (const Partition& partition : keyspace.partitions) {
            if (std::ranges::find(partition.replicas, *partition.leader) ==
                partition.replicas.end()) {
                return to_string(PartitionName{keyspace.id, partition.id});
            }
        }
    }
    return "";
}

Cluster three_nodes(std::uint64_t partitions) {
    Cluster cluster = cluster_of(3);
    cluster.keyspaces.push_back(placed(cluster, empty_keyspace(1, partitions, 3)));
    for (Partition& partition : cluster.keyspaces[0].partitions) {
        partition.leader = NodeId{1};
    }
    return cluster;
}

TEST(Leaders, AreBalancedWithAsFewTransfersAsCanBe) {
    Cluster cluster = three_nodes(16);
    EXPECT_EQ(apply_leaders(cluster).size(), 10U);  // 6 stay.
    auto counts = leads(cluster);
    for (const Member& member : cluster.members) {
        EXPECT_GE(counts[member.id], 5U);
        EXPECT_LE(counts[member.id], 6U);
    }
    EXPECT_TRUE(plan_leaders(cluster).empty());
}

TEST(Leaders, FollowWeights) {
    Cluster cluster = three_nodes(16);
    cluster.members[2].weight = 200;
    apply_leaders(cluster);
    auto counts = leads(cluster);
    EXPECT_EQ(counts[NodeId{1}], 4U);
    EXPECT_EQ(counts[NodeId{2}], 4U);
    EXPECT_EQ(counts[NodeId{3}], 8U);
}

TEST(Leaders, LeaveDrainingNodesAndThoseThatAreGoneLeadNothing) {
    Cluster cluster = three_nodes(4);
    cluster.members[0].state = MemberState::kDraining;
    const std::vector<Transfer> transfers = apply_leaders(cluster);
    ASSERT_EQ(transfers.size(), 4U);
    EXPECT_EQ(to_string(transfers[0]), "1/0: node 1 to node 2, node 1 drains");
    EXPECT_EQ(leads(cluster)[NodeId{2}], 2U);
    cluster = three_nodes(4);
    cluster.members[0].state = MemberState::kGone;
    EXPECT_TRUE(plan_leaders(cluster).empty());
    for (Member& member : cluster.members) {
        member.state = MemberState::kDraining;
    }
    EXPECT_TRUE(plan_leaders(cluster).empty());
    EXPECT_TRUE(plan_leaders({}).empty());
}

// A node can lead only what it holds. Node 3 holds only partition 0.
TEST(Leaders, NobodyLeadsWhatItDoesNotHold) {
    Cluster cluster = three_nodes(4);
    for (Partition& partition : cluster.keyspaces[0].partitions) {
        if (partition.id.value != 0) {
            std::erase(partition.replicas, NodeId{3});
        }
    }
    apply_leaders(cluster);
    EXPECT_EQ(cluster.keyspaces[0].partitions[0].leader, NodeId{3});
    EXPECT_EQ(leader_faults(cluster), "");
}

TEST(Leaders, AnOverloadedNodeHandsOverItsBusiest) {
    Cluster cluster = three_nodes(12);
    apply_leaders(cluster);
    for (Partition& partition : cluster.keyspaces[0].partitions) {
        partition.load = {.requests_per_s = partition.leader == NodeId{2} ? 3000U : 1000U};
    }
    // Node 2 answers 12,000 of 20,000, and should answer no more than 8,333.
    const std::vector<Transfer> transfers = apply_leaders(cluster);
    ASSERT_EQ(transfers.size(), 2U);
    for (const Transfer& transfer : transfers) {
        EXPECT_EQ(transfer.why, WhyLeads::kLoad);
        EXPECT_EQ(transfer.from, NodeId{2});
    }
    EXPECT_EQ(rates(cluster)[NodeId{2}], 6000U);
    EXPECT_TRUE(plan_leaders(cluster).empty());
    // The same proportions, but the rates are too low to matter.
    for (Partition& partition : cluster.keyspaces[0].partitions) {
        partition.load = {.requests_per_s = partition.leader == NodeId{2} ? 30U : 10U};
    }
    EXPECT_EQ(apply_leaders(cluster)[0].why, WhyLeads::kBalance);
}

// One partition alone exceeds a node's share. It stays, and the other leaders move away.
TEST(Leaders, OthersMakeRoomForAPartitionThatIsTooMuch) {
    Cluster cluster = three_nodes(12);
    apply_leaders(cluster);
    for (Partition& partition : cluster.keyspaces[0].partitions) {
        partition.load = {.requests_per_s = 1000};
    }
    Partition& hot = cluster.keyspaces[0].partitions[5];
    hot.load = {.requests_per_s = 50'000};
    const NodeId owner = *hot.leader;
    const std::vector<Transfer> transfers = apply_leaders(cluster);
    ASSERT_FALSE(transfers.empty());
    for (const Transfer& transfer : transfers) {
        EXPECT_EQ(transfer.from, owner);
        EXPECT_EQ(transfer.why, WhyLeads::kLoad);
    }
    EXPECT_EQ(cluster.keyspaces[0].partitions[5].leader, owner);
    EXPECT_TRUE(plan_leaders(cluster).empty());
}

TEST(LeadersProperty, CountsAreSharesAndThenNothingIsLeftToDo) {
    for (std::uint64_t seed = 0; seed < kLeaderCases; ++seed) {
        base::Rng rng(seed);
        Cluster cluster = random_cluster(rng, {.nodes_min = 3, .racks_max = 4, .even_racks = true});
        for (Keyspace& keyspace : cluster.keyspaces) {
            keyspace.replicas_wanted = 3;
        }
        apply_plan(cluster);
        elect_at_random(cluster, rng);
        const std::vector<Transfer> transfers = plan_leaders(cluster);
        ASSERT_EQ(plan_leaders(shuffled(cluster, rng)), transfers) << seed;
        apply_leaders(cluster);
        ASSERT_EQ(leader_faults(cluster), "") << seed;
        ASSERT_TRUE(plan_leaders(cluster).empty()) << seed;
        const std::uint64_t nodes = cluster.members.size();
        std::uint64_t all = 0;
        for (const Keyspace& keyspace : cluster.keyspaces) {
            Cluster alone{.members = cluster.members, .keyspaces = {keyspace}};
            const std::uint64_t partitions = keyspace.partitions.size();
            all += partitions;
            if (partitions * 3 < nodes * 3) {
                continue;  // Too few replicas to give each node something to lead.
            }
            for (const auto& [node, count] : leads(alone)) {
                ASSERT_LE(count, partitions / nodes + 1) << seed;
                ASSERT_GE(count, partitions / nodes) << seed;
            }
        }
        for (const auto& [node, count] : leads(cluster)) {
            ASSERT_LE(count, all / nodes + 2) << seed;
        }
    }
}

TEST(LeadersProperty, WithRequestsNobodyIsOverloadedThatNeedNotBe) {
    for (std::uint64_t seed = 0; seed < kLeaderCases; ++seed) {
        base::Rng rng(seed);
        Cluster cluster = random_cluster(
            rng, {.nodes_min = 3, .nodes_max = 8, .keyspaces_max = 2, .partitions_max_log2 = 8});
        cluster.keyspaces.push_back(empty_keyspace(99, 256, 3));
        apply_plan(cluster);
        elect_at_random(cluster, rng);
        apply_leaders(cluster);
        std::uint64_t all = 0;
        for (Keyspace& keyspace : cluster.keyspaces) {
            for (Partition& partition : keyspace.partitions) {
                // Some nodes are asked up to three times as often as others.
                const std::uint64_t often = 1 + partition.leader->value % 3;
                const std::uint64_t rate = 100 + rng.below(1000 * often);
                partition.load = {.requests_per_s = rate};
                all += rate;
            }
        }
        apply_leaders(cluster);
        ASSERT_EQ(leader_faults(cluster), "") << seed;
        ASSERT_TRUE(plan_leaders(cluster).empty()) << seed;
        for (const auto& [node, rate] : rates(cluster)) {
            // The planner tolerates 25% above the mean. Limits on the counts may add another 25%.
            ASSERT_LE(rate, all / cluster.members.size() * 15 / 10) << seed;
        }
    }
}

TEST(Hot, IsWhatIsAskedMuchMoreThanOthers) {
    Cluster cluster = three_nodes(8);
    EXPECT_TRUE(hot_partitions(cluster).empty());  // Nothing is known.
    for (Partition& partition : cluster.keyspaces[0].partitions) {
        partition.load = {.requests_per_s = 500};
    }
    EXPECT_TRUE(hot_partitions(cluster).empty());
    cluster.keyspaces[0].partitions[3].load = {.requests_per_s = 10'000};
    cluster.keyspaces[0].partitions[6].load = {.requests_per_s = 20'000};
    // Without partition 3 the mean rate is 3,285. Without partition 6 it is 1,857.
    const std::vector<HotPartition> one = {{{{1}, {6}}, 20'000}};
    EXPECT_EQ(hot_partitions(cluster), one);
    const std::vector<HotPartition> two = {{{{1}, {6}}, 20'000}, {{{1}, {3}}, 10'000}};
    EXPECT_EQ(hot_partitions(cluster, {.times_others = 3}), two);
    EXPECT_TRUE(hot_partitions(cluster, {.rate_min = 20'001}).empty());
}

}  // namespace
}  // namespace distkv::placement::test
