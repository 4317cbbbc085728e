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

std::size_t racks_of(const Cluster& cluster) {
    std::set<std::string> racks;
    for (const Member* member : serving_members(cluster)) {
        racks.insert(member->rack);
    }
    return racks.size();
}

// Several nodes leave at once, so a partition may need several moves.
TEST(PlannerProperty, EnoughRacksAreKeptApartAfterEachMove) {
    std::uint64_t checked = 0;
    for (std::uint64_t seed = 0; seed < kCases; ++seed) {
        base::Rng rng(seed);
        Cluster cluster = planned_cluster(
            rng, {.racks_max = 7, .weights = rng.below(2) == 0, .partitions_max_log2 = 5});
        for (Member& member : cluster.members) {
            member.state = rng.below(4) == 0 ? MemberState::kDraining : member.state;
        }
        const std::vector<Move> moves = plan(cluster);
        for (std::size_t done = 0; done <= moves.size(); ++done) {
            for (const Keyspace& keyspace : cluster.keyspaces) {
                if (keyspace.replicas_wanted <= racks_of(cluster)) {
                    checked += keyspace.replicas_wanted > 1 ? 1 : 0;
                    ASSERT_EQ(pairs_in_one_rack(cluster, keyspace), 0U) << seed << " " << done;
                }
            }
            if (done < moves.size()) {
                apply(moves[done], cluster);
            }
        }
    }
    EXPECT_GT(checked, kCases);
}

TEST(PlannerProperty, WithFewRacksEachHasAsManyAsTheOthers) {
    for (std::uint64_t seed = 0; seed < kCases; ++seed) {
        base::Rng rng(seed);
        const Cluster cluster = planned_cluster(
            rng, {.nodes_min = 12, .racks_max = 4, .even_racks = true, .replicas_max = 7});
        for (const Keyspace& keyspace : cluster.keyspaces) {
            const std::uint64_t replicas = replicas_of(cluster, keyspace);
            std::uint64_t pairs = 0;
            for (std::uint64_t i = 0; i < replicas; ++i) {
                pairs += i / racks_of(cluster);
            }
            ASSERT_EQ(pairs_in_one_rack(cluster, keyspace), pairs * keyspace.partitions.size())
                << seed;
        }
    }
}

TEST(PlannerProperty, WithTooFewRacksNobodyHasMoreThanItsBound) {
    for (std::uint64_t seed = 0; seed < kCases; ++seed) {
        base::Rng rng(seed);
        const Cluster cluster =
            planned_cluster(rng, {.racks_max = 2, .weights = rng.below(2) == 0});
        for (const Keyspace& keyspace : cluster.keyspaces) {
            if (replicas_of(cluster, keyspace) == 2 && racks_of(cluster) == 2) {
                continue;
            }
            auto counts = counts_of({keyspace});
            for (const auto& [node, share] : fair_shares(cluster, keyspace)) {
                ASSERT_LE(counts[node] * kOne, share * 15 / 10 + kOne) << seed;
            }
        }
    }
}

}  // namespace
}  // namespace distkv::placement::test
