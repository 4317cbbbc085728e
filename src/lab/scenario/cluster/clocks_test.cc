// Whole nodes whose clocks go wrong at the worst moment. No stamp may be far from the true time,
// and no key may expire early or late.
#include <gtest/gtest.h>

#include "base/seeds_test.h"
#include "scenario/cluster/run.h"
#include "scenario/swarm_test.h"

namespace distkv::scenario {
namespace {

using sim::Planet;

constexpr NodeId kOne{1};
constexpr NodeId kTwo{2};
constexpr NodeId kThree{3};

void at(Planet& planet, Duration when, std::function<void()> what) {
    planet.stage().events.schedule(sim::TrueTime(when), std::move(what));
}

void jump(Planet& planet, NodeId node, Duration by) {
    planet.stage().fired(sim::Fault::kClockOffset);
    planet.node(node).clock().jump(by);
}

// Kills the node. It restarts a second later, with its clock shifted by `by`.
void restart(Planet& planet, NodeId node, Duration when, Duration by) {
    at(planet, when, [&planet, node] { planet.node(node).kill(); });
    at(planet, when + 1s, [&planet, node, by] {
        jump(planet, node, by);
        planet.node(node).start();
    });
}

void cut(Planet& planet, NodeId node, Duration from, Duration until) {
    at(planet, from, [=, &planet] { isolate(planet, node, 3, until - from); });
}

std::string violations_of(std::function<void(Planet&)> plan, std::uint64_t answers_min = 500) {
    std::string found;
    for (std::uint64_t seed = 1; seed <= base::seeds_here(3); ++seed) {
        const ClusterReport report = run_cluster(
            {.seed = seed, .nodes = 3, .calm = true, .length = 60s, .story = {}, .plan = plan});
        EXPECT_GE(report.figures.at("acknowledged"), answers_min) << "seed " << seed;
        for (const std::string& one : report.violations) {
            found += "seed " + std::to_string(seed) + ": " + one + "\n";
        }
    }
    return found;
}

// Only the node that restarts last has a correct clock.
void come_back_one_by_one(Planet& planet, Duration by) {
    restart(planet, kTwo, 8s, by);
    restart(planet, kThree, 12s, by);
    restart(planet, kOne, 16s, 0s);
}

TEST(ClusterClocksLong, TwoOfThreeComeBackWithTheSameWrongHour) {
    EXPECT_EQ(violations_of([](Planet& planet) { come_back_one_by_one(planet, 1h); }), "");
    EXPECT_EQ(violations_of([](Planet& planet) { come_back_one_by_one(planet, -1h); }), "");
}

TEST(ClusterClocks, AllComeBackTogetherAndOneIsWrong) {
    EXPECT_EQ(violations_of([](Planet& planet) {
                  restart(planet, kOne, 10s, 1h);
                  restart(planet, kTwo, 10s, 0s);
                  restart(planet, kThree, 10s, 0s);
              }),
              "");
}

// The node has heard no peer, or only briefly, and is elected as soon as possible.
TEST(ClusterClocksLong, OneThatIsWrongLosesItsPeersRightAfterTheStart) {
    for (const Duration heard_for : {0ms, 2ms, 60ms}) {
        EXPECT_EQ(violations_of([heard_for](Planet& planet) {
                      restart(planet, kThree, 8s, 1h);
                      cut(planet, kThree, 9s + heard_for, 16s);
                      at(planet, 15s, [&planet] { planet.node(kOne).kill(); });
                      at(planet, 25s, [&planet] { planet.node(kOne).start(); });
                  }),
                  "");
    }
}

TEST(ClusterClocksLong, LeadersJumpAfterTheyWereFoundRight) {
    EXPECT_EQ(violations_of([](Planet& planet) {
                  at(planet, 8s, [&planet] { jump(planet, kOne, 1h); });
                  at(planet, 12s, [&planet] { jump(planet, kOne, -1h); });
                  at(planet, 16s, [&planet] { jump(planet, kTwo, -1h); });
                  at(planet, 20s, [&planet] { jump(planet, kTwo, 1h); });
              }),
              "");
}

// Two nodes are left, and only the one with the wrong clock has all committed entries.
TEST(ClusterClocksLong, OneThatIsWrongMustLead) {
    EXPECT_EQ(violations_of([](Planet& planet) {
                  restart(planet, kThree, 8s, 1h);
                  cut(planet, kTwo, 11s, 14s);
                  at(planet, 14s, [&planet] { planet.node(kOne).kill(); });
                  at(planet, 25s, [&planet] { planet.node(kOne).start(); });
              }),
              "");
}

// All nodes stop after the healing, and two of six return. They are no majority of the clocks or of
// the directory. But they are a majority of some partitions, and those must go on.
TEST(ClusterClocksLong, AMajorityOfAPartitionNeedsNobodyElseToKnowTheTime) {
    std::uint64_t answered = 0;
    for (std::uint64_t seed = 1; seed <= 3; ++seed) {
        const auto plan = [](Planet& planet) {
            for (std::uint64_t node = 1; node <= 6; ++node) {
                at(planet, 60s + 1ms, [&planet, node] { planet.node({node}).kill(); });
            }
            for (const NodeId node : {kTwo, kThree}) {
                at(planet, 61s, [&planet, node] { planet.node(node).start(); });
            }
        };
        const ClusterReport report = run_cluster(
            {.seed = seed, .nodes = 5, .calm = true, .length = 120s, .story = {}, .plan = plan});
        answered += report.figures.at("after the healing");
    }
    EXPECT_GT(answered, 10U);
}

// Each restart and each new leader starts above all earlier stamps. These leads must not add up.
TEST(ClusterClocks, NodesThatStartAgainAndAgainDoNotRunAhead) {
    EXPECT_EQ(violations_of([](Planet& planet) {
                  for (Duration when = 8s; when < 26s; when += 3s) {
                      restart(planet, kOne, when, 0s);
                      restart(planet, kTwo, when + 1s, 0s);
                      restart(planet, kThree, when + 2s, 0s);
                  }
              }),
              "");
}

void jump_ahead_and_back(Planet& planet) {
    for (const NodeId node : {kOne, kTwo, kThree}) {
        const Duration when = 4s + 6s * static_cast<int>(node.value);
        at(planet, when, [&planet, node] { jump(planet, node, 1h); });
        at(planet, when + 3s, [&planet, node] { jump(planet, node, -1h); });
    }
}

TEST(ClusterClocks, EachClockIsAnHourAheadForAMoment) {
    EXPECT_EQ(violations_of(jump_ahead_and_back), "");
}

// Oscillators run fast or slow, and nothing else is wrong.
void drift(Planet& planet) {
    for (const NodeId node : {kOne, kTwo, kThree}) {
        const std::int64_t direction = node == kTwo ? -1 : 1;
        planet.node(node).clock() = sim::Clock({.drift_ppb = direction * sim::kDeclaredDrift.ppb});
    }
}

TEST(ClusterClocks, OffsetsStayTrueWhileClocksDrift) {
    EXPECT_EQ(violations_of(drift), "");
}

// Tokyo's only node starts cut off, an hour ahead, beside an active keyspace. A shorter run would
// look for dead cells too soon: the last keys live for six seconds, and then need up to three
// rounds of the collector, which are five seconds apart.
std::vector<std::string> violations_of_a_lone_start(std::uint64_t seed = 1) {
    ClusterRun run{.seed = seed, .nodes = 3, .calm = true};
    run.regions = three_continents();
    run.branches = run.active = true;
    run.plan = [](Planet& planet) {
        for (const std::uint64_t other : {1, 2, 4}) {  // Node 4 is a spare.
            at(planet, 18s, [=, &planet] { planet.fabric().cut({other}, kThree); });
            at(planet, 28s, [=, &planet] { planet.fabric().mend({other}, kThree); });
        }
        restart(planet, kThree, 19s, 1h);
        at(planet, 27s, [&planet] { jump(planet, kThree, -1h); });
    };
    return run_cluster(run).violations;
}

TEST(ClusterClocksLong, ALoneStartStampsNothingAhead) {
    for (std::uint64_t seed = 1; seed <= 8; ++seed) {
        EXPECT_EQ(violations_of_a_lone_start(seed), std::vector<std::string>()) << seed;
    }
}

// Nodes 3 and 5 are the majority of Virginia. They start with wrong clocks, and hear no other node.
TEST(ClusterClocksLong, ActiveRegionsConvergeOnceTheTimeOfWrongStampsHasCome) {
    ClusterRun run{.seed = 7, .nodes = 6, .calm = true, .regions = first_regions(2)};
    run.branches = run.active = true;
    run.plan = [](Planet& planet) {
        for (const NodeId node : {kThree, NodeId{5}}) {
            restart(planet, node, 12s, node == kThree ? 1h : 2h);
            for (const std::uint64_t other : {1, 2, 4, 6}) {
                at(planet, 12s, [=, &planet] { planet.fabric().cut({other}, node); });
                at(planet, 22s, [=, &planet] { planet.fabric().mend({other}, node); });
            }
        }
    };
    const ClusterReport report = run_cluster(run);
    EXPECT_EQ(report.violations, std::vector<std::string>());
    EXPECT_EQ(report.unfinished, std::vector<std::string>());
    EXPECT_TRUE(report.figures.contains("waits for stamps skipped"));
}

TEST(ClusterClocksLong, KeysOfTheOnlyVoterStayNoLongerThanItLags) {
    ClusterRun run{
        .seed = 1, .nodes = 2, .calm = true, .regions = first_regions(2), .length = 240s};
    run.branches = true;
    run.plan = [](Planet& planet) {
        cut(planet, kOne, 15s, 119s);
        at(planet, 25s, [&planet] { planet.node(kOne).kill(); });
        at(planet, 90s, [&planet] { planet.node(kOne).start(); });
    };
    EXPECT_EQ(run_cluster(run).violations, std::vector<std::string>());
}

#if DISTKV_MUTANTS
TEST(PlantedBugs, ALoneStartThatTrustsItsWallIsNoticed) {
    const base::PlantedBug bug("clock_lone_start_is_believed");
    const std::string found = testing::PrintToString(violations_of_a_lone_start());
    EXPECT_TRUE(found.contains("ahead of the true time")) << found;
}

// The tests above show that these plans cause no violation without the bug.
TEST(PlantedBugs, BugsOfClocksAreNoticed) {
    const auto come_back_ahead = [](Planet& planet) { come_back_one_by_one(planet, 1h); };
    const struct {
        const char* bug;
        void (*plan)(Planet&);
        const char* violation;
    } cases[] = {
        {"clock_start_is_believed", come_back_ahead, "ahead of the true time"},
        {"clock_never_corrected", come_back_ahead, "ahead of the true time"},
        {"judge_minority_rules", come_back_ahead, "ahead of the true time"},
        {"hlc_forgets_persist", come_back_ahead, "went back"},
        {"leap_is_believed", jump_ahead_and_back, "ahead of the true time"},
        {"offset_keeps_first_lead", drift, "the true offset is"},
        {"offset_ignores_drift", drift, "the true offset is"},
    };
    for (const auto& [name, plan, violation] : cases) {
        const base::PlantedBug bug(name);
        const std::string found = violations_of(plan, 0);
        EXPECT_TRUE(found.contains(violation)) << name << ": " << found;
    }
}
#endif

}  // namespace
}  // namespace distkv::scenario
