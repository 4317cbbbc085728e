// Tests the planner on random clusters, hundreds of each kind.
#include <cstdlib>

#include <gtest/gtest.h>

#include "placement/random_cluster_test.h"

namespace distkv::placement::test {
namespace {

constexpr std::uint64_t kCases = 400;
constexpr std::uint64_t kOne = 1'000'000;

// Returns whether `count` is `share` (in millionths) rounded up or down.
bool is_next_to(std::uint64_t count, std::uint64_t share) {
    constexpr std::uint64_t kError = kOne / 100;
    return count * kOne + kOne > share - std::min(share, kError) &&
           count * kOne < share + kOne + kError;
}

std::string imbalance(const Cluster& cluster) {
    std::map<NodeId, std::uint64_t> total;
    for (const Keyspace& keyspace : cluster.keyspaces) {
        auto counts = counts_of({keyspace});
        for (const auto& [node, share] : fair_shares(cluster, keyspace)) {
            total[node] += share;
            if (!is_next_to(counts[node], share)) {
                return "node " + to_string(node) + " has " + std::to_string(counts[node]) +
                       " of keyspace " + to_string(keyspace.id) + ", its share is " +
                       std::to_string(share) + " millionths";
            }
        }
    }
    auto counts = counts_of(cluster.keyspaces);
    for (const auto& [node, share] : total) {
        if (!is_next_to(counts[node], share)) {
            return "node " + to_string(node) + " has " + std::to_string(counts[node]) +
                   " of all, its share is " + std::to_string(share) + " millionths";
        }
    }
    return "";
}

TEST(PlannerProperty, NodesHaveTheirShares) {
    for (std::uint64_t seed = 0; seed < kCases; ++seed) {
        base::Rng rng(seed);
        const Cluster cluster = planned_cluster(rng, {.weights = rng.below(2) == 0});
        ASSERT_EQ(faults(cluster), "") << seed;
        ASSERT_EQ(imbalance(cluster), "") << seed;
    }
}

TEST(PlannerProperty, RacksOfOneSizeCostNoBalance) {
    for (std::uint64_t seed = 0; seed < kCases; ++seed) {
        base::Rng rng(seed);
        const Cluster cluster = planned_cluster(rng, {.racks_max = 6, .even_racks = true});
        ASSERT_EQ(faults(cluster), "") << seed;
        ASSERT_EQ(imbalance(cluster), "") << seed;
    }
}

TEST(PlannerProperty, PlannedIsStable) {
    for (std::uint64_t seed = 0; seed < kCases; ++seed) {
        base::Rng rng(seed);
        const Cluster cluster =
            planned_cluster(rng, {.racks_max = 6, .weights = rng.below(2) == 0});
        ASSERT_EQ(faults(cluster), "") << seed;
        ASSERT_EQ(plan(cluster).size(), 0U) << seed << " " << to_string(plan(cluster)[0]);
    }
}

// Returns whether the racks have room to keep replicas apart. A rack is limited by what its nodes
// may hold, and by one replica of each partition.
bool racks_have_room(const Cluster& cluster, const Keyspace& keyspace) {
    std::map<std::string, std::uint64_t> room;
    const auto fair = fair_shares(cluster, keyspace);
    for (const Member* member : active_members(cluster)) {
        const std::uint64_t most = fair.at(member->id) * 15 / 10;
        room[member->rack] += std::min<std::uint64_t>(most / kOne, keyspace.partitions.size());
    }
    std::uint64_t all = 0;
    for (const auto& [rack, count] : room) {
        all += std::min<std::uint64_t>(count, keyspace.partitions.size());
    }
    return all >= keyspace.partitions.size() * replicas_of(cluster, keyspace);
}

TEST(PlannerProperty, RacksAreKeptApartWhereTheyHaveRoom) {
    std::uint64_t with_room = 0;
    for (std::uint64_t seed = 0; seed < kCases; ++seed) {
        base::Rng rng(seed);
        const Cluster cluster =
            planned_cluster(rng, {.racks_max = 7, .weights = rng.below(2) == 0});
        for (const Keyspace& keyspace : cluster.keyspaces) {
            if (replicas_of(cluster, keyspace) > 1 && racks_have_room(cluster, keyspace)) {
                ++with_room;
                ASSERT_EQ(pairs_in_one_rack(cluster, keyspace), 0U) << seed;
            }
        }
    }
    EXPECT_GT(with_room, kCases / 4);
}

TEST(PlannerProperty, WithFewRacksEachHasAsManyAsTheOthers) {
    for (std::uint64_t seed = 0; seed < kCases; ++seed) {
        base::Rng rng(seed);
        const Cluster cluster = planned_cluster(
            rng, {.nodes_min = 12, .racks_max = 4, .even_racks = true, .replicas_max = 7});
        std::set<std::string> racks;
        for (const Member& member : cluster.members) {
            racks.insert(member.rack);
        }
        for (const Keyspace& keyspace : cluster.keyspaces) {
            const std::uint64_t replicas = replicas_of(cluster, keyspace);
            std::uint64_t pairs = 0;
            for (std::uint64_t i = 0; i < replicas; ++i) {
                pairs += i / racks.size();
            }
            ASSERT_EQ(pairs_in_one_rack(cluster, keyspace), pairs * keyspace.partitions.size())
                << seed;
        }
    }
}

TEST(PlannerProperty, NobodyHasMoreThanItsBound) {
    for (std::uint64_t seed = 0; seed < kCases; ++seed) {
        base::Rng rng(seed);
        const Cluster cluster =
            planned_cluster(rng, {.racks_max = 7, .weights = rng.below(2) == 0});
        for (const Keyspace& keyspace : cluster.keyspaces) {
            auto counts = counts_of({keyspace});
            for (const auto& [node, share] : fair_shares(cluster, keyspace)) {
                ASSERT_LE(counts[node] * kOne, share * 15 / 10 + kOne) << seed;
            }
        }
    }
}

}  // namespace
}  // namespace distkv::placement::test
