// Partitions under swarm faults: no violation, the same hash twice, and every planted bug caught.
#include "scenario/partition/run.h"

#include <cstdlib>

#include <gtest/gtest.h>

#include "base/seeds_test.h"
#include "scenario/swarm_test.h"
#include "workloads/support/kv_history.h"

namespace distkv::scenario {
namespace {

PartitionRun partition_run(std::uint64_t seed) {
    constexpr std::size_t kNodes[] = {1, 3, 5};
    return {.seed = seed, .nodes = kNodes[seed % 3]};
}

TEST(PartitionRun, ASwarmKeepsItsPromises) {
    const std::uint64_t first = asked_for("DISTKV_PARTITION_FIRST", 1);
    const std::uint64_t seeds =
        asked_for("DISTKV_PARTITION_SEEDS", std::max<std::uint64_t>(6, base::seeds_here(30)));
    sim::SwarmReport swarm;
    for (std::uint64_t seed = first; seed < first + seeds; ++seed) {
        const sim::RunReport report = run_partitions(partition_run(seed));
        EXPECT_EQ(first_violation(report), "") << "seed " << seed;
        swarm.add(report);
    }
    print_figures(swarm);
    EXPECT_GT(swarm.figures().at("acknowledged"), 500 * seeds);
    EXPECT_GT(swarm.figures().at("requests retried"), seeds);
    EXPECT_GT(swarm.figures().at("reads of the past"), 50 * seeds);
    EXPECT_GT(swarm.figures().at("checksums compared"), seeds);
    EXPECT_LT(swarm.figures().at("keys undecided"), seeds);
    EXPECT_TRUE(swarm.enough_definite());
}

TEST(PartitionRun, ExpiredKeysStayGoneWithoutWrites) {
    for (std::uint64_t seed = 1; seed <= base::seeds_here(30); ++seed) {
        PartitionRun run = partition_run(seed);
        run.only_lifetimes = true;
        EXPECT_EQ(first_violation(run_partitions(run)), "") << "seed " << seed;
    }
}

TEST(PartitionRun, ASeedGivesTheSameHashTwice) {
    for (const std::uint64_t seed : {1, 8, 43}) {
        PartitionRun run = partition_run(seed);
        run.length = 20s;
        EXPECT_EQ(run_partitions(run).trace_hash, run_partitions(run).trace_hash);
    }
}

TEST(KvHistory, AGlanceShowsWhatWasThereAtTheTimeThatItNames) {
    const auto verdict_on = [](std::optional<std::uint64_t> read, std::uint64_t at) {
        workloads::KvHistory history;
        history.stamps[1] = {{100, {10}}, {200, {20}}};  // Two values, and when they were set.
        history.glances = {{.key = 1, .read = read, .at = {at}}};
        return !history.check(0).violations.empty();
    };
    EXPECT_FALSE(verdict_on({}, 9));
    EXPECT_FALSE(verdict_on(100, 19));
    EXPECT_FALSE(verdict_on(200, 25));
    EXPECT_FALSE(verdict_on(300, 25)) << "its writer got no stamp";
    EXPECT_TRUE(verdict_on({}, 10)) << "too old";
    EXPECT_TRUE(verdict_on(100, 20)) << "too old";
    EXPECT_TRUE(verdict_on(200, 19)) << "from later";
}

#if DISTKV_MUTANTS

struct PartitionBugRow {
    const char* bug;
    const char* caught_by;  // Part of what the checker says.
    bool only_lifetimes = false;
};

class PartitionRunMutants : public testing::TestWithParam<PartitionBugRow> {};

TEST_P(PartitionRunMutants, AreCaught) {
    expect_caught(GetParam().bug, GetParam().caught_by, 400, [](std::uint64_t seed) {
        PartitionRun run = partition_run(seed);
        run.only_lifetimes = GetParam().only_lifetimes;
        return run_partitions(run);
    });
}

INSTANTIATE_TEST_SUITE_P(
    Partitions, PartitionRunMutants,
    testing::Values(PartitionBugRow{"partition_forgets_proposals", "not linearizable"},
                    PartitionBugRow{"partition_ignores_pending", "not linearizable"},
                    PartitionBugRow{"partition_answers_the_neighbour", ""},
                    PartitionBugRow{"partition_expires_beyond_ceiling", "came back", true},
                    PartitionBugRow{"partition_stamps_go_back", "was stamped after"},
                    PartitionBugRow{"partition_claims_to_be_recent", "a replica showed"},
                    PartitionBugRow{"partition_answers_too_early", "a replica showed"},
                    PartitionBugRow{"partition_past_stays_open", "as it was before"},
                    PartitionBugRow{"coordinator_forgets_attempts", "not linearizable"}),
    [](const auto& info) { return std::string(info.param.bug); });

#endif

}  // namespace
}  // namespace distkv::scenario
