// Whole nodes with clients who use all types, scripts, blocking commands, channels and tracking.

#include <gtest/gtest.h>

#include "node/assembly.h"
#include "scenario/cluster/run.h"
#include "scenario/swarm_test.h"

namespace distkv::scenario {
namespace {

ClusterRun applications_run(std::uint64_t seed) {
    return {.seed = seed, .nodes = cluster_nodes(seed), .applications = true};
}

// Runs seeds until every checker has checked something.
void expect_all_to_be_checked(const std::function<ClusterRun(std::uint64_t seed)>& run_of_seed) {
    std::set<std::string> idle{"writes modelled",
                               "scripts modelled",
                               "MULTIs modelled",
                               "reads modelled",
                               "final states read",
                               "jobs checked",
                               "queues checked",
                               "messages checked",
                               "cached keys checked",
                               "revocations checked",
                               "pipelines checked",
                               "lists of scripts checked",
                               "messages of pipelines checked"};
    for (std::uint64_t seed = 1; !idle.empty(); ++seed) {
        ASSERT_LE(seed, 20U) << testing::PrintToString(idle);
        ClusterReport report = run_cluster(run_of_seed(seed));
        EXPECT_EQ(first_violation(report), "") << "seed " << seed;
        std::erase_if(idle,
                      [&report](const std::string& name) { return report.figures[name] > 0; });
    }
}

TEST(ApplicationsLong, AreCheckedInOneRegion) {
    expect_all_to_be_checked(applications_run);
}

TEST(ApplicationsLong, AreCheckedWhileRegionsDie) {
    expect_all_to_be_checked([](std::uint64_t seed) {
        ClusterRun run = applications_run(seed);
        run.nodes = 3;
        run.regions = three_continents();
        run.branches = true;
        run.disasters = true;
        return run;
    });
}

#if DISTKV_MUTANTS

void expect_found(const char* bug, std::string_view words) {
    expect_caught(bug, words, 40,
                  [](std::uint64_t seed) { return run_cluster(applications_run(seed)); });
}

TEST(PlantedBugs, AnElementOnItsWayThatIsNotSeenIsNoticed) {
    expect_found("partition_ignores_pending_elements", "the model says");
}

// Elements must come from the disk: the buffer pools are emptied again and again, and restarts
// empty the caches of the engines.
ClusterReport with_cold_tiers(std::uint64_t seed) {
    ClusterRun run{.seed = seed, .calm = true, .applications = true};
    run.plan = [](sim::Planet& planet) {
        for (std::uint64_t turn = 0; turn < 30; ++turn) {
            sim::Node& victim = planet.node({1 + (turn % 3)});
            planet.stage().events.schedule_in(10s + 3s * turn, [&victim] {
                if (victim.up()) {
                    victim.kill();
                    victim.start();
                }
            });
        }
    };
    run.watch = [events = 0](const node::Running& node) mutable {
        if (++events % 100 == 0) {
            node.store.pool().forget(model::SlotRange{{0}, {model::kSlots}});
        }
    };
    return run_cluster(run);
}

TEST(PlantedBugs, AnElementOnTheDiskThatIsNotSeenIsNoticed) {
    expect_caught("partition_ignores_missing_elements", "the model says", 40, with_cold_tiers);
}

TEST(PlantedBugs, ASweepThatTakesTheLivingIsNoticed) {
    expect_found("commands_sweep_takes_the_living", "the model says");
}

TEST(PlantedBugs, AnAnswerGivenToTheNeighbourIsNoticed) {
    expect_found("coordinator_answers_the_neighbour", "commands of one pipeline");
}

TEST(PlantedBugs, ARevocationThatIsUndoneIsNoticed) {
    expect_found("service_overwrites_users", "was revoked");
}

TEST(PlantedBugs, AStaleCacheIsNoticed) {
    expect_found("resp_tracks_stale_reads", "is cached as");
}

// A node that has a subscriber is cut off from the other nodes. Its clients stay connected. Its
// publishers need a timeout or two of 6 s to reach other nodes, which keep a message for 15 s. The
// cut lasts longer than both together, so messages are gone when it ends.
ClusterReport with_a_subscriber_cut_off(std::uint64_t seed) {
    sim::Planet* planet = nullptr;
    bool is_cut = false;
    ClusterRun run{.seed = seed, .nodes = 3, .calm = true, .applications = true};
    run.plan = [&planet](sim::Planet& its) { planet = &its; };
    run.watch = [&](const node::Running& running) {
        if (is_cut || planet->stage().now() < sim::TrueTime(65s) ||
            !running.service.channels().has_subscribers({.name = "default"})) {
            return;
        }
        is_cut = true;
        isolate(*planet, running.world.node(), run.nodes + 1, 40s);
    };
    return run_cluster(run);
}

// The first seed that has listeners must show the bug, and nothing without it.
TEST(PlantedBugs, ASubscriberThatMissesMessagesIsNoticed) {
    for (std::uint64_t seed = 1; seed <= 10; ++seed) {
        ClusterReport report = with_a_subscriber_cut_off(seed);
        EXPECT_EQ(first_violation(report), "") << "seed " << seed;
        if (report.figures["messages checked"] > 0) {
            const base::PlantedBug bug("listener_is_not_told_of_gaps");
            EXPECT_TRUE(
                first_violation(with_a_subscriber_cut_off(seed)).contains("is missing or late"))
                << "seed " << seed;
            return;
        }
    }
    FAIL() << "no seed has listeners";
}

TEST(PlantedBugs, AJobThatIsTakenTwiceIsNoticed) {
    expect_found("partition_forgets_proposals", "was taken twice");
}

#endif

}  // namespace
}  // namespace distkv::scenario
