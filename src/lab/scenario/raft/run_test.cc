// Groups under swarm faults: no violation, the same hash twice, and every planted bug of the driver
// caught.
#include "scenario/raft/run.h"

#include <cstdlib>
#include <iostream>
#include <sstream>

#include <gtest/gtest.h>

#include "scenario/swarm_test.h"

namespace distkv::scenario {
namespace {

TEST(RaftRunLong, ASwarmKeepsItsPromises) {
    const std::uint64_t first = asked_for("DISTKV_RAFT_FIRST", 1);
    const std::uint64_t seeds = asked_for("DISTKV_RAFT_SEEDS", 12);
    sim::SwarmReport swarm;
    for (std::uint64_t seed = first; seed < first + seeds; ++seed) {
        const std::size_t voters = asked_for("DISTKV_RAFT_VOTERS", 3 + 2 * (seed % 3));
        RaftRun run{.seed = seed, .voters = voters};
        if (std::getenv("DISTKV_RAFT_STORY") != nullptr) {
            run.story = [](std::string_view line) { std::cout << line << '\n'; };
        }
        const sim::RunReport report = run_raft(run);
        EXPECT_EQ(first_violation(report), "") << "seed " << seed << ", voters " << voters;
        swarm.add(report);
    }
    print_figures(swarm);
    EXPECT_GT(swarm.figures().at("committed"), 200 * seeds);
    EXPECT_GT(swarm.figures().at("leaders"), 3 * seeds);
    EXPECT_GT(swarm.figures().at("membership changes"), seeds);
    EXPECT_LT(swarm.figures().at("keys undecided"), seeds);
    EXPECT_GT(swarm.figures().at("closed stamps seen"), 0U);
    EXPECT_TRUE(swarm.enough_definite());
    if (seeds >= 300) {
        for (const world::Mark mark :
             swarm.marks_never_hit({world::MarkArea::kNetwork, world::MarkArea::kGroups})) {
            ADD_FAILURE() << "never hit: " << world::kMarkNames[static_cast<std::size_t>(mark)];
        }
    }
    for (std::size_t i = 0; i < world::kMarkCount; ++i) {
        std::cout << world::kMarkNames[i] << ' ' << swarm.marks()[i] << '\n';
    }
}

TEST(RaftRun, InCalmWeatherEverythingIsAnsweredAndNoLeaderIsDeposed) {
    const sim::RunReport report = run_raft(
        {.seed = 4, .voters = 3, .weather = sim::Weather::calm(), .members_change = false});
    EXPECT_EQ(first_violation(report), "");
    EXPECT_EQ(report.operations.unknown, 0U);
    EXPECT_GT(report.figures.at("committed"), 1000U);
    EXPECT_GT(report.marks[static_cast<std::size_t>(world::Mark::kGroupSlept)], 0U);
    EXPECT_EQ(report.marks[static_cast<std::size_t>(world::Mark::kGroupWokenBySilence)], 0U);
}

TEST(RaftRun, ASeedGivesTheSameHashTwice) {
    for (const std::uint64_t seed : {1, 7, 42}) {
        const auto once = run_raft({.seed = seed, .length = 20s});
        const auto again = run_raft({.seed = seed, .length = 20s});
        EXPECT_EQ(once.trace_hash, again.trace_hash);
        EXPECT_EQ(once.events, again.events);
    }
}

TEST(RaftRunLong, SeedsThatOnceShowedABugShowNoneNow) {
    const auto lines = seeds_listed_in(DISTKV_TESTDATA "/raft_seeds.txt");
    EXPECT_GE(lines.size(), 10U);
    for (const std::string& line : lines) {
        std::istringstream words(line);
        std::uint64_t seed = 0;
        std::size_t voters = 0;
        ASSERT_TRUE(words >> seed >> voters) << line;
        EXPECT_EQ(first_violation(run_raft({.seed = seed, .voters = voters})), "") << line;
    }
}

#if DISTKV_MUTANTS

struct Planted {
    const char* bug;
    const char* caught_by;  // Part of what the checker says.
};

class RaftRunMutants : public testing::TestWithParam<Planted> {};

TEST_P(RaftRunMutants, AreCaught) {
    expect_caught(GetParam().bug, GetParam().caught_by, 400,
                  [](std::uint64_t seed) { return run_raft({.seed = seed, .voters = 3}); });
}

INSTANTIATE_TEST_SUITE_P(
    Driver, RaftRunMutants,
    testing::Values(Planted{"multiraft_counts_on_the_disk", "its disk does not have it"},
                    Planted{"multiraft_cuts_what_is_not_flushed", "disk was not damaged"},
                    Planted{"multiraft_installs_without_intent", "disk was not damaged"},
                    Planted{"multiraft_closes_beyond_ceiling",
                            "where a sleeping follower has read"}),
    [](const auto& info) { return std::string(info.param.bug); });

#endif

}  // namespace
}  // namespace distkv::scenario
