// Each planted bug is caught by one of the judges of random clusters.
#include <gtest/gtest.h>

#include "placement/random_cluster_test.h"

namespace distkv::placement::test {
namespace {

constexpr std::uint64_t kSeeds = 50;

bool racks_share_replicas() {
    for (std::uint64_t seed = 0; seed < kSeeds; ++seed) {
        base::Rng rng(seed);
        const Cluster cluster =
            planned_cluster(rng, {.nodes_min = 9, .racks_max = 6, .even_racks = true});
        std::set<std::string> racks;
        for (const Member& member : cluster.members) {
            racks.insert(member.rack);
        }
        for (const Keyspace& keyspace : cluster.keyspaces) {
            if (racks.size() >= keyspace.replicas_wanted &&
                pairs_in_one_rack(cluster, keyspace) > 0) {
                return true;
            }
        }
    }
    return false;
}

bool old_nodes_exchange_replicas() {
    for (std::uint64_t seed = 0; seed < kSeeds; ++seed) {
        base::Rng rng(seed);
        Cluster cluster = planned_cluster(rng, {.nodes_min = 3, .keyspaces_max = 1});
        cluster.members.push_back({.id = {1000}, .rack = "rack 0"});
        for (const Move& move : plan(cluster)) {
            if (move.to != NodeId{1000}) {
                return true;
            }
        }
    }
    return false;
}

bool draining_nodes_keep_replicas() {
    for (std::uint64_t seed = 0; seed < kSeeds; ++seed) {
        base::Rng rng(seed);
        Cluster cluster = planned_cluster(rng, {.nodes_min = 3});
        cluster.members[0].state = MemberState::kDraining;
        apply_plan(cluster);
        if (!faults(cluster).empty()) {
            return true;
        }
    }
    return false;
}

// Returns whether a new node misses its share of many keyspaces that have one replica each.
bool leftovers_pile_up() {
    Cluster cluster = cluster_of(3);
    for (std::uint64_t i = 1; i <= 40; ++i) {
        cluster.keyspaces.push_back(empty_keyspace(i, 1, 1));
    }
    apply_plan(cluster);
    cluster.members.push_back({.id = {4}});
    apply_plan(cluster);
    auto counts = counts_of(cluster.keyspaces);
    return counts[NodeId{4}] != 10;
}

TEST(PlantedBug, NoneIsOn) {
    EXPECT_FALSE(racks_share_replicas());
    EXPECT_FALSE(old_nodes_exchange_replicas());
    EXPECT_FALSE(draining_nodes_keep_replicas());
    EXPECT_FALSE(leftovers_pile_up());
}

#if DISTKV_MUTANTS

TEST(PlantedBug, RacksAreForgotten) {
    const base::PlantedBug planted("placement_forgets_racks");
    EXPECT_TRUE(racks_share_replicas());
}

TEST(PlantedBug, EveryPlanBeginsFromNothing) {
    const base::PlantedBug planted("placement_moves_between_old_nodes");
    EXPECT_TRUE(old_nodes_exchange_replicas());
}

TEST(PlantedBug, LeavingReplicasCount) {
    const base::PlantedBug planted("placement_counts_leaving_replicas");
    EXPECT_TRUE(draining_nodes_keep_replicas());
}

TEST(PlantedBug, TotalsAreForgotten) {
    const base::PlantedBug planted("placement_forgets_totals");
    EXPECT_TRUE(leftovers_pile_up());
}

#endif

}  // namespace
}  // namespace distkv::placement::test
