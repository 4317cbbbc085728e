// Whole nodes with clients who follow a feed, append events, or let fields expire.
#include <gtest/gtest.h>

#include "scenario/cluster/run.h"
#include "scenario/swarm_test.h"

namespace distkv::scenario {
namespace {

#if DISTKV_MUTANTS
ClusterReport follow_in_one_region(std::uint64_t seed) {
    return run_cluster({.seed = seed, .calm = true, .feeds = true, .length = 60s});
}

// These seeds have a standby (faults/disasters.cc), so a finish comes long after its decision.
ClusterReport follow_with_a_standby(std::uint64_t number) {
    return run_cluster({.seed = 8 * number,
                        .calm = true,
                        .regions = three_continents(),
                        .branches = true,
                        .disasters = true,
                        .feeds = true,
                        .length = 120s});
}

// These seeds have an async keyspace.
ClusterReport follow_through_losses(std::uint64_t number) {
    return run_cluster({.seed = (8 * number) + 6,
                        .calm = true,
                        .regions = three_continents(),
                        .branches = true,
                        .disasters = true,
                        .feeds = true,
                        .length = 120s});
}

TEST(PlantedBugs, AFeedBeyondTheSafeTimeIsNoticed) {
    expect_caught("journal_passes_the_safe_time", "a feed shows", 10, follow_with_a_standby);
}

TEST(PlantedBugs, AFeedThatTearsATransactionIsNoticed) {
    expect_caught("journal_shows_the_finish", "tears", 5, follow_in_one_region);
}

TEST(PlantedBugs, ASnapshotThatMissesConcurrentWritesIsNoticed) {
    expect_caught("snapshot_plays_from_its_end", "differs from the keyspace", 5,
                  follow_in_one_region);
}

TEST(PlantedBugs, ABatchThatIsAppliedTwiceIsNoticed) {
    expect_caught("fill_ignores_the_cursor", "restore", 5, follow_in_one_region);
}

TEST(PlantedBugs, AFeedThatHidesALossIsNoticed) {
    expect_caught("feed_hides_losses", "differs from the keyspace", 40, follow_through_losses);
}

TEST(PlantedBugs, AChainThatKeepsLostChangesIsNoticed) {
    expect_caught("notary_ignores_losses", "accuses an honest cluster", 40, follow_through_losses);
}

TEST(PlantedBugs, AnEventThatIsAppendedTwiceIsNoticed) {
    expect_caught("events_forget_their_ids", "got another answer", 3, [](std::uint64_t seed) {
        return run_cluster({.seed = seed, .calm = true, .event_streams = true, .length = 60s});
    });
}

TEST(PlantedBugs, AWriteThatBuildsOnAnExpiredFieldIsNoticed) {
    expect_caught(
        "commands_builds_on_expired_field", "leaves the fields", 3, [](std::uint64_t seed) {
            return run_cluster({.seed = seed, .calm = true, .lifetimes = true, .length = 60s});
        });
}

ClusterReport keep_views(std::uint64_t seed) {
    return run_cluster(
        {.seed = seed, .calm = true, .feeds = true, .event_streams = true, .length = 60s});
}

TEST(PlantedBugs, AViewThatCountsTwiceIsNoticed) {
    expect_caught("view_forgets_the_versions", "a view", 10, keep_views);
}

TEST(PlantedBugs, AViewThatLacksItsSessionsWriteIsNoticed) {
    expect_caught("view_waits_for_no_session", "its session", 3, keep_views);
}
#endif

}  // namespace
}  // namespace distkv::scenario
