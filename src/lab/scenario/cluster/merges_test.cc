// Whole nodes with clients who write to an active keyspace.
#include <gtest/gtest.h>

#include "scenario/cluster/run.h"
#include "scenario/swarm_test.h"

namespace distkv::scenario {
namespace {

#if DISTKV_MUTANTS
constexpr std::uint64_t kActiveSeedsMax = 30;

ClusterReport write_everywhere(std::uint64_t seed) {
    return run_cluster({.seed = seed,
                        .nodes = 3,
                        .calm = true,
                        .regions = three_continents(),
                        .branches = true,
                        .active = true});
}

TEST(PlantedBugs, CollectingTooEarlyIsNoticed) {
    expect_caught("active_collects_too_early", "regions differ", kActiveSeedsMax, write_everywhere);
}

TEST(PlantedBugs, AHeaderThatIsNeverCollectedIsNoticed) {
    expect_caught("active_keeps_headers", "is not clean", kActiveSeedsMax, write_everywhere);
}

TEST(PlantedBugs, ALoserThatIsNotLoggedIsNoticed) {
    expect_caught("active_logs_no_loser", "without a trace", kActiveSeedsMax, write_everywhere);
}

TEST(PlantedBugs, ARegionThatIgnoresATokenIsNoticed) {
    expect_caught("active_ignores_the_token", "misses its own write", kActiveSeedsMax,
                  write_everywhere);
}

TEST(PlantedBugs, AnEffectWithoutItsCauseIsNoticed) {
    expect_caught("active_forgets_causes", "without its cause", kActiveSeedsMax, write_everywhere);
}

TEST(PlantedBugs, AnExpiryThatBeatsARenewalIsNoticed) {
    expect_caught("active_ignores_renewals", "lost data to an expiry", kActiveSeedsMax,
                  write_everywhere);
}

TEST(PlantedBugs, AFeedThatShowsALoserIsNoticed) {
    expect_caught("journal_shows_losers", "differs from its region", kActiveSeedsMax,
                  write_everywhere);
}

TEST(PlantedBugs, AnOversoldCounterIsNoticed) {
    expect_caught("active_sells_anothers_rights", "sold more", kActiveSeedsMax, write_everywhere);
}

// Some checkers take part only in mixed runs.
ClusterReport mix_everywhere(std::uint64_t seed) {
    return run_cluster({.seed = seed,
                        .nodes = 3,
                        .calm = true,
                        .regions = three_continents(),
                        .branches = true,
                        .active = true,
                        .is_mixed = true});
}

TEST(PlantedBugs, ARequestThatRunsTwiceWithoutARowIsNoticed) {
    expect_caught("commands_forget_idempotency", "runs are logged", kActiveSeedsMax,
                  mix_everywhere);
}

// Only the last writes of a key count at the end. Without a cut, those hardly ever conflict.
TEST(PlantedBugs, AnIndexOfALoserIsNoticed) {
    expect_caught("journal_shows_losers", "differs from its active source", kActiveSeedsMax,
                  [](std::uint64_t seed) { return run_cluster(mixed_run(seed)); });
}

TEST(PlantedBugs, AReleaseThatMakesUnitsIsNoticed) {
    expect_caught("crdt_release_makes_units", "after a release", kActiveSeedsMax, mix_everywhere);
}

TEST(PlantedBugs, AMemberThatIsLockedOutIsNoticed) {
    expect_caught("secrets_forget_absent_members", "locks out", kActiveSeedsMax,
                  [](std::uint64_t seed) { return run_cluster({.seed = seed, .is_mixed = true}); });
}

TEST(PlantedBugs, AComparisonThatLacksARegionIsNoticed) {
    expect_caught("replication_omits_its_own_sum", "does not say 'equal'", kActiveSeedsMax,
                  mix_everywhere);
}
#endif

}  // namespace
}  // namespace distkv::scenario
