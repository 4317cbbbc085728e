// Whole nodes with clients who speak RESP, in calm and in swarm weather.
#include "scenario/cluster/run.h"

#include <gtest/gtest.h>

#include "base/seeds_test.h"
#include "directory/duty.h"
#include "scenario/swarm_test.h"

namespace distkv::scenario {
namespace {

std::string lines(const std::vector<std::string>& all) {
    std::string text;
    for (const std::string& one : all) {
        text += one + "\n";
    }
    return text;
}

ClusterReport expect_correct(const ClusterRun& run) {
    ClusterReport report = run_cluster(run);
    EXPECT_EQ(lines(report.violations), "") << "seed " << run.seed;
    EXPECT_EQ(lines(report.unfinished), "") << "seed " << run.seed;
    return report;
}

// Returns the first `count` seeds, unless the environment asks for others.
auto cluster_seeds(std::uint64_t count) {
    const std::uint64_t first = asked_for("DISTKV_CLUSTER_FIRST", 1);
    return std::views::iota(first, first + asked_for("DISTKV_CLUSTER_SEEDS", count));
}

ClusterRun run_of(std::uint64_t seed, bool calm) {
    return {.seed = seed, .nodes = cluster_nodes(seed), .calm = calm};
}

TEST(ClusterRunLong, ACalmClusterGrowsAndShrinks) {
    for (std::uint64_t seed = 1; seed <= 5; ++seed) {
        ClusterReport report = expect_correct(run_of(seed, true));
        EXPECT_GT(report.figures.at("acknowledged"), 1000U) << "seed " << seed;
        if (report.figures.at("dead nodes removed") == 0) {
            EXPECT_EQ(report.operations.unknown, report.figures["cut off by a removal"])
                << "seed " << seed;
        }
    }
}

TEST(ClusterRunLong, ASwarmKeepsItsPromises) {
    sim::SwarmReport swarm;
    for (const std::uint64_t seed : cluster_seeds(6)) {
        swarm.add(expect_correct(run_of(seed, false)));
    }
    print_figures(swarm);
    EXPECT_TRUE(swarm.enough_definite());
}

// One region's cluster, stretched over Virginia, Ireland and Tokyo.
TEST(ClusterRunLong, ThreeContinentsKeepTheirPromises) {
    for (const std::uint64_t seed : cluster_seeds(base::seeds_here(8))) {
        ClusterRun run = run_of(seed, seed % 2 == 0);
        run.regions = three_continents();
        run.plan = [](sim::Planet& planet) {
            EXPECT_GE(planet.fabric().link({1}, {2}).delay, 27ms);
            EXPECT_GE(planet.fabric().link({2}, {3}).delay, 47ms);
        };
        const ClusterReport report = expect_correct(run);
        EXPECT_GT(report.figures.at("acknowledged"), 100U) << "seed " << seed;
    }
}

// Seeds alternate between regions of one node and of three. Every region has a branch.
ClusterRun planet_of(std::uint64_t seed, bool calm) {
    ClusterRun run = run_of(seed, calm);
    run.nodes = cluster_nodes(seed, 3);
    run.regions = three_continents();
    run.branches = true;
    return run;
}

TEST(ClusterRunLong, BranchesFollowTheirHomes) {
    for (const std::uint64_t seed : cluster_seeds(base::seeds_here(8))) {
        const ClusterReport report = expect_correct(planet_of(seed, seed % 4 == 1));
        EXPECT_GT(report.figures.at("ages checked"), 100U) << "seed " << seed;
        EXPECT_GT(report.figures.at("branches compared"), 0U) << "seed " << seed;
        EXPECT_GT(report.figures.at("levels checked"), 100U) << "seed " << seed;
    }
}

TEST(ClusterRunLong, FiveRegionsKeepTheirPromises) {
    for (const std::uint64_t seed : cluster_seeds(base::seeds_here(4))) {
        ClusterRun run = planet_of(seed, false);
        run.regions = first_regions(5);
        run.nodes = cluster_nodes(seed, 5);
        // Faults may keep all 16 nodes from joining before the healing. That alone takes 35 s.
        run.length = 180s;
        expect_correct(run);
    }
}

// Whichever of the three regions dies, the other two keep the directory working.
TEST(ClusterRunLong, ARegionThatDiesDoesNotTakeTheDirectoryAlong) {
    for (std::uint64_t dead = 1; dead <= 3; ++dead) {
        ClusterRun run = planet_of(2 * dead, true);
        run.plan = [dead](sim::Planet& planet) {
            planet.stage().events.schedule_in(60s, [&planet, dead] {
                for (std::uint64_t node = dead; node <= 9; node += 3) {
                    planet.node({node}).kill();
                }
            });
        };
        const ClusterReport report = run_cluster(run);
        EXPECT_EQ(lines(report.violations), "") << "region " << dead;
        EXPECT_FALSE(lines(report.unfinished).contains("the directory has no leader"))
            << "region " << dead;
        EXPECT_GT(report.figures.at("after the healing"), 10U) << "region " << dead;
    }
}

TEST(ClusterRun, AClockThatIsAheadOutrunsTheLight) {
    ClusterRun run = planet_of(1, true);
    run.length = 120s;
    EXPECT_EQ(run_cluster(run).figures.at("faster than light"), 0U);
    run.plan = [](sim::Planet& planet) {
        planet.stage().events.schedule_in(90s, [&planet] { planet.node({3}).clock().jump(2s); });
    };
    const ClusterReport report = run_cluster(run);
    EXPECT_EQ(lines(report.violations), "");
    EXPECT_GT(report.figures.at("faster than light"), 10U);
}

// The first writes create the keyspace. They arrive on several nodes, amid faults.
TEST(ClusterRunLong, ADatabaseIsMadeInAnyWeather) {
    for (const std::uint64_t seed : cluster_seeds(base::seeds_here(8))) {
        ClusterRun run = run_of(seed, seed % 4 == 0);
        run.database = 3;
        const ClusterReport report = expect_correct(run);
        EXPECT_GT(report.figures.at("acknowledged"), 0U) << "seed " << seed;
    }
}

// No node ever receives what its program cannot read. In the end, all use the new feature level.
TEST(ClusterRunLong, ACalmClusterIsUpgraded) {
    for (std::uint64_t seed = 1; seed <= base::seeds_here(5); ++seed) {
        ClusterRun run = run_of(seed, true);
        run.upgrades = true;
        const ClusterReport report = run_cluster(run);
        EXPECT_EQ(lines(report.violations), "") << "seed " << seed;
        EXPECT_EQ(lines(report.unfinished), "") << "seed " << seed;
        EXPECT_GT(report.figures.at("acknowledged"), 1000U) << "seed " << seed;
    }
}

TEST(ClusterRunLong, AClusterIsUpgradedInAnyWeather) {
    for (const std::uint64_t seed : cluster_seeds(base::seeds_here(10))) {
        ClusterRun run = run_of(seed, false);
        run.upgrades = true;
        expect_correct(run);
    }
}

TEST(ClusterRunLong, SeedsThatOnceShowedABugShowNoneNow) {
    const auto seeds = seeds_listed_in(DISTKV_TESTDATA "/cluster_seeds.txt");
    EXPECT_GE(seeds.size(), 2U);
    for (const std::string& seed : seeds) {
        expect_correct(run_of(std::stoull(seed), false));
    }
}

TEST(ClusterRunLong, MixedSeedsThatOnceShowedABugShowNoneNow) {
    expect_correct(mixed_run(31));    // A restore got its home in a dead region.
    expect_correct(mixed_run(75));    // A new home restarted, and resigned as if its disk were old.
    expect_correct(mixed_run(132));   // A replica on an old disk waited for destroyed voters.
    expect_correct(mixed_run(4767));  // So did all three replicas of a region.
    expect_correct(mixed_run(1000));  // A branch was compared with a home that had not split yet.
    expect_correct(mixed_run(1084));  // A former home showed the close of an auction for ever.
    expect_correct(mixed_run(1783));  // The model did not know that GET shows a HyperLogLog.
}

TEST(ClusterRun, ASeedGivesTheSameHashTwice) {
    ClusterRun run = run_of(3, false);
    run.length = 30s;
    EXPECT_EQ(run_cluster(run).trace_hash, run_cluster(run).trace_hash);
}

#if DISTKV_MUTANTS

// Cuts the node off at once, and restarts it on that disk well before its links are mended.
void restart_alone(sim::Planet& planet, NodeId node, const sim::DiskImage::Backup& disk) {
    sim::EventQueue& events = planet.stage().events;
    for (NodeId other{1}; other.value <= planet.nodes().size(); ++other.value) {
        if (other != node) {
            planet.fabric().cut(other, node);
            events.schedule_in(15s, [&planet, other, node] { planet.fabric().mend(other, node); });
        }
    }
    events.schedule_in(500ms, [&planet, node] { planet.node(node).crash(); });
    events.schedule_in(600ms, [&planet, node, &disk] {
        sim::DiskImage::Backup files = planet.node(node).disk().back_up();
        // An old ceiling of the clock would end the run at another checker.
        std::erase_if(files, [](const auto& file) { return !file.first.contains("clock"); });
        files.insert(disk.begin(), disk.end());
        planet.node(node).disk().restore(files);
        planet.node(node).start();
    });
}

// Returns the node's replicas that have this task, and found their groups together with others.
std::vector<directory::Duty> founders_on(const node::Running& node, directory::Task task) {
    const directory::State& state = node.directory.state();
    std::vector<directory::Duty> duties = duties_of(state, node.world.node());
    std::erase_if(duties, [&](const auto& duty) {
        const auto& founders = state.find(duty.group)->initial;
        return duty.task != task || founders.size() == 1 ||
               !std::ranges::binary_search(founders, duty.replica);
    });
    return duties;
}

// A node destroys a founder, and restarts on a disk from the moment when it was about to create it.
// Its copy of the directory then tells it to found the group.
std::string violations_with_an_outdated_copy(std::uint64_t seed) {
    // The keyspace for transactions has several founders.
    ClusterRun run{.seed = seed, .calm = true, .transactions = true, .length = 60s};
    sim::Planet* planet = nullptr;  // Null once a node has been struck.
    std::map<raft::ReplicaId, sim::DiskImage::Backup> disk_before;
    run.plan = [&](sim::Planet& its) { planet = &its; };
    run.watch = [&](const node::Running& node) {
        bool has_stored_the_order = false;  // Replicas are created one by one, after the order.
        for (const directory::Duty& duty : founders_on(node, directory::Task::kFound)) {
            if (node.host.find(duty.group) != nullptr) {
                has_stored_the_order = true;
            } else if (planet != nullptr && has_stored_the_order &&
                       !disk_before.contains(duty.replica)) {
                disk_before[duty.replica] = planet->node(node.world.node()).disk().back_up();
            }
        }
        for (const directory::Duty& duty : founders_on(node, directory::Task::kDestroy)) {
            if (planet != nullptr && disk_before.contains(duty.replica) &&
                node.host.find(duty.group) == nullptr) {
                restart_alone(*std::exchange(planet, nullptr), node.world.node(),
                              disk_before.at(duty.replica));
            }
        }
    };
    return lines(run_cluster(run).violations);
}

TEST(PlantedBugs, AReplicaCreatedByAnOutdatedCopyIsNoticed) {
    std::optional<base::PlantedBug> bug("control_creates_from_a_stale_copy");
    std::uint64_t seed = 1;
    while (!violations_with_an_outdated_copy(seed).contains("again after it was destroyed")) {
        ASSERT_LT(++seed, 30U);
    }
    bug.reset();
    EXPECT_EQ(violations_with_an_outdated_copy(seed), "") << "seed " << seed;
}

TEST(PlantedBugs, AWallClockLeakChangesTheHash) {
    const base::PlantedBug bug("wall_clock_leak");
    ClusterRun run = run_of(3, false);
    run.length = 30s;
    EXPECT_NE(run_cluster(run).trace_hash, run_cluster(run).trace_hash);
}

TEST(PlantedBugs, WritingWhatFormerProgramsCannotReadIsNoticed) {
    const base::PlantedBug bug("control_ignores_feature_level");
    ClusterRun run = run_of(3, true);
    run.upgrades = true;
    EXPECT_TRUE(lines(run_cluster(run).violations).contains("received what it cannot read"));
}

// Returns whether the bug makes one of the first seeds show a violation with those words. Without
// the bug, that seed must show none.
bool is_noticed(const char* name, void (*plan)(sim::Planet&), std::string_view words = "") {
    for (std::uint64_t seed = 1; seed < 80; seed += 2) {
        ClusterRun run = planet_of(seed, true);
        run.length = 60s;
        run.plan = plan;
        std::optional<base::PlantedBug> bug(name);
        const std::string found = lines(run_cluster(run).violations);
        bug.reset();
        if (!found.empty() && found.contains(words)) {
            EXPECT_EQ(lines(run_cluster(run).violations), "") << "seed " << seed;
            return true;
        }
    }
    return false;
}

// The home repeatedly loses what it sends to the next region, whichever node leads it. Each cut is
// shorter than its timeout, so the next replication batch arrives after a gap.
void lose_batches(sim::Planet& planet) {
    for (Duration at = 10s; at < 40s; at += 1s) {
        for (const NodeId home : {NodeId{1}, NodeId{4}}) {
            sim::EventQueue& events = planet.stage().events;
            events.schedule_in(at, [&planet, home] { planet.fabric().cut(home, {2}); });
            events.schedule_in(at + 200ms, [&planet, home] { planet.fabric().mend(home, {2}); });
        }
    }
}

// Keeps writes in flight for long, at home and in the branches.
void slow_disks_down(sim::Planet& planet) {
    planet.stage().events.schedule_in(15s, [&planet] {
        planet.stage().weather.disk_slow_ppm = 500'000;
        planet.stage().weather.disk_slow_max = 300ms;
    });
    planet.stage().events.schedule_in(45s, [&planet] { planet.stage().weather.disk_slow_ppm = 0; });
}

TEST(PlantedBugs, ABranchThatMissesSomethingIsNoticed) {
    EXPECT_TRUE(is_noticed("partition_follows_over_gaps", lose_batches));
}

TEST(PlantedBugs, ABranchThatForgetsWhatItsEngineRefusedIsNoticed) {
    EXPECT_TRUE(is_noticed("partition_moves_the_cursor_alone", lose_batches));
}

TEST(PlantedBugs, ABranchThatIsOlderThanItSaysIsNoticed) {
    EXPECT_TRUE(is_noticed("partition_takes_a_part_for_all", lose_batches, " old; it has "));
}

TEST(PlantedBugs, ASessionThatForgetsWhatItHasReadIsNoticed) {
    EXPECT_TRUE(is_noticed("resp_sessions_forget_reads", slow_disks_down, "monotonic reads"));
}

TEST(PlantedBugs, ABackupWithoutAnEscrowCounterIsNoticed) {
    expect_caught("backup_omits_hidden_keys", "answers BCOUNTER GET", 3, [](std::uint64_t number) {
        ClusterRun run = planet_of((6 * number) - 3, true);  // These seeds keep the mode active.
        run.active = run.is_mixed = true;
        return run_cluster(run);
    });
}

TEST(PlantedBugs, ADeletionThatTakesNewerKeysIsNoticed) {
    expect_caught("commands_delmatch_takes_newer", "has not spared", 2, [](std::uint64_t seed) {
        ClusterRun run = run_of(seed, true);
        run.is_mixed = true;
        return run_cluster(run);
    });
}

TEST(PlantedBugs, RepliesThatBelongToOtherCommandsAreNoticed) {
    const base::PlantedBug bug("resp_replies_out_of_order");
    EXPECT_NE(lines(run_cluster(run_of(3, true)).violations), "");
}

#endif

}  // namespace
}  // namespace distkv::scenario
