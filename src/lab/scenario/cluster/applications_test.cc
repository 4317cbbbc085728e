// Whole nodes with clients who use all types, scripts, blocking commands, channels and tracking.
#include <algorithm>

#include <gtest/gtest.h>

#include "base/mutant.h"
#include "scenario/cluster/run.h"
#include "scenario/swarm_test.h"

namespace distkv::scenario {
namespace {

using namespace std::chrono_literals;

ClusterRun run_of(std::uint64_t seed) {
    return {.seed = seed, .nodes = cluster_nodes(seed), .applications = true};
}

// Runs seeds until every checker has checked something.
void expect_all_to_be_judged(const std::function<ClusterRun(std::uint64_t seed)>& run_of_seed) {
    std::map<std::string, std::uint64_t> judged;
    const auto is_blind = [](const auto& judge) { return judge.second == 0; };
    for (std::uint64_t seed = 1; judged.empty() || std::ranges::any_of(judged, is_blind); ++seed) {
        ASSERT_LE(seed, 20U) << testing::PrintToString(judged);
        const ClusterReport report = run_cluster(run_of_seed(seed));
        EXPECT_EQ(first_violation(report), "") << "seed " << seed;
        for (const auto& [name, count] : report.counts.applications) {
            judged[name] += count;
        }
    }
}

TEST(ApplicationsLong, AreJudgedInOneRegion) {
    expect_all_to_be_judged(run_of);
}

TEST(ApplicationsLong, AreJudgedWhileRegionsDie) {
    expect_all_to_be_judged([](std::uint64_t seed) {
        ClusterRun run = run_of(seed);
        run.nodes = 3;
        run.regions = three_continents();
        run.branches = true;
        run.disasters = true;
        return run;
    });
}

#if DISTKV_MUTANTS

// Returns whether one of the first seeds shows a violation with those words.
bool is_found(std::string_view words, const std::function<void(sim::Planet&)>& plan = {}) {
    for (std::uint64_t seed = 1; seed <= 40; ++seed) {
        ClusterRun run = run_of(seed);
        run.plan = plan;
        for (const std::string& violation : run_cluster(run).violations) {
            if (violation.contains(words)) {
                return true;
            }
        }
    }
    return false;
}

TEST(PlantedBugs, AnElementOnItsWayThatIsNotSeenIsNoticed) {
    const base::PlantedBug bug("partition_ignores_pending_elements");
    EXPECT_TRUE(is_found("and the model"));
}

// Nodes restart in turn, so that their memory tiers are empty again and again.
TEST(PlantedBugs, AnElementOnTheDiskThatIsNotSeenIsNoticed) {
    const auto plan = [](sim::Planet& planet) {
        for (std::uint64_t turn = 0; turn < 12; ++turn) {
            sim::Node& victim = planet.node({1 + (turn % 3)});
            planet.stage().events.schedule_in(20s + 6s * turn, [&victim] {
                if (victim.up()) {
                    victim.kill();
                    victim.start();
                }
            });
        }
    };
    const base::PlantedBug bug("partition_ignores_missing_elements");
    EXPECT_TRUE(is_found("and the model", plan));
}

TEST(PlantedBugs, ASweepThatTakesTheLivingIsNoticed) {
    const base::PlantedBug bug("commands_sweep_takes_the_living");
    EXPECT_TRUE(is_found("and the model"));
}

TEST(PlantedBugs, AnAnswerGivenToTheNeighbourIsNoticed) {
    const base::PlantedBug bug("coordinator_answers_the_neighbour");
    EXPECT_TRUE(is_found("commands of one pipeline"));
}

TEST(PlantedBugs, AStaleCacheIsNoticed) {
    const base::PlantedBug bug("gateway_tracks_stale_reads");
    EXPECT_TRUE(is_found("is cached as"));
}

// Two nodes pause in turn, each for longer than the others keep messages.
TEST(PlantedBugs, ASubscriberThatMissesMessagesIsNoticed) {
    const auto plan = [](sim::Planet& planet) {
        for (const std::uint64_t node : {1, 2}) {
            sim::Node& victim = planet.node({node});
            planet.stage().events.schedule_in(40s + 21s * node, [&victim] {
                if (victim.up()) {
                    victim.pause();
                }
            });
            planet.stage().events.schedule_in(60s + 21s * node, [&victim] { victim.resume(); });
        }
    };
    const base::PlantedBug bug("listener_is_not_told_of_gaps");
    EXPECT_TRUE(is_found("is missing or late", plan));
}

TEST(PlantedBugs, AJobThatIsTakenTwiceIsNoticed) {
    const base::PlantedBug bug("partition_forgets_proposals");
    EXPECT_TRUE(is_found("was taken twice"));
}

#endif

}  // namespace
}  // namespace distkv::scenario
