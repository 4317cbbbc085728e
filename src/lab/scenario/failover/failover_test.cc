// Tests what clients notice when a region is lost, and that the swarm finds each bug planted in
// failover.
#include <fstream>
#include <sstream>

#include <gtest/gtest.h>

#include "scenario/cluster/run.h"
#include "scenario/nodes/three_nodes_test.h"
#include "scenario/swarm_test.h"
#include "workloads/support/ledger.h"

namespace distkv::scenario::test {
namespace {

using directory::Acknowledge;

constexpr Duration kStruckAt = 16s;

// Virginia (node 1) is the home, Ireland (2) the nearest to it, Tokyo (3) far away.
class Protected : public ThreeNodes {
public:
    Protected(std::uint64_t seed, Acknowledge acknowledge, Duration after)
        : ThreeNodes(seed, kStruckAt + after, three_continents(), true) {
        at(kStruckAt - 5s, [=, this](ThreeNodes&) { spawn(3, protect(*running(3), acknowledge)); });
    }

    void cut_off(std::uint64_t node, bool still_hears = false) {
        for (std::uint64_t other = 1; other <= kServers; ++other) {
            if (other != node) {
                planet().fabric().cut({node}, {other});
            }
            if (other != node && !still_hears) {
                planet().fabric().cut({other}, {node});
            }
        }
    }

    // Returns the longest write from Tokyo around the fault. No write may fail.
    [[nodiscard]] std::int64_t pause_ms() const { return expect_writes(3, 0, kStruckAt); }
};

TEST(Failover, WritesGoOnWithinSecondsWhenTheHomeDies) {
    for (std::uint64_t seed = 1; seed <= 3; ++seed) {
        Protected planet(seed, Acknowledge::kSemiSync, 12s);
        planet.at(kStruckAt, [](ThreeNodes& its) { its.planet().node({1}).crash(); });
        planet.run();
        EXPECT_LE(planet.pause_ms(), 6000) << "seed " << seed;
    }
}

TEST(Failover, TwoRegionsSurviveTheHomeWithAVoterThatHoldsNoData) {
    Protected planet(1, Acknowledge::kSemiSync, 14s);
    planet.keep_data_out_of("asia-pac");
    planet.at(kStruckAt, [](ThreeNodes& its) { its.planet().node({1}).crash(); });
    planet.run();
    EXPECT_LE(planet.pause_ms(), 10'000);
    EXPECT_GT(planet.noticed(2, kStruckAt + 11s, 1h).writes, 20);
    const directory::State& state = planet.running(3)->directory.state();
    EXPECT_EQ(state.branches_in({1}), state.branches_in({1}, *state.region_named("eu-west")));
    EXPECT_EQ(planet.running(3)->host.groups(), std::vector{directory::kDirectoryGroup});
}

TEST(Failover, AStandbyThatDiesIsReplaced) {
    Protected planet(1, Acknowledge::kSemiSync, 8s);
    planet.at(kStruckAt, [](ThreeNodes& its) { its.planet().node({2}).crash(); });
    planet.run();
    EXPECT_LE(planet.pause_ms(), 4500);
    const directory::State& state = planet.running(3)->directory.state();
    for (const GroupId home : state.branches_in({1})) {
        const std::vector<GroupId>& standbys = state.find(home)->standbys.confirmed;
        ASSERT_EQ(standbys.size(), 1);
        EXPECT_EQ(state.find(standbys.front())->region, state.region_named("asia-pac"));
    }
}

// The seed draws the length of the routes.
void expect_short_handover(std::uint64_t seed) {
    Protected planet(seed, Acknowledge::kSemiSync, 6s);
    planet.set_regions_at(kStruckAt, 3, {"eu-west", "us-east", "asia-pac"});
    planet.run();
    constexpr std::int64_t kOneWriteMs = 212 + 80;
    EXPECT_LE(planet.pause_ms(), 1000 + 212 + kOneWriteMs) << "seed " << seed;
    const directory::State& state = planet.running(3)->directory.state();
    EXPECT_EQ(state.branches_in({1}), state.branches_in({1}, *state.region_named("eu-west")));
}

// These two seeds have the longest routes.
TEST(Failover, APlannedOnePausesWritesForASecond) {
    expect_short_handover(11);
    expect_short_handover(35);
}

TEST(FailoverLong, APlannedOnePausesWritesForASecondOnAnyRoutes) {
    for (std::uint64_t seed = 1; seed <= 40; ++seed) {
        expect_short_handover(seed);
    }
}

// Tokyo is the home when the directory's leader dies in another region.
std::int64_t pause_ms_during_an_election() {
    Protected planet(1, Acknowledge::kAsync, 10s);
    planet.set_regions_at(kStruckAt - 4s, 3, {"asia-pac", "eu-west", "us-east"});
    planet.at(kStruckAt, [](ThreeNodes& its) {
        ASSERT_NE(its.running(1)->directory.leads_in_term(), 0);
        its.planet().node({1}).crash();
    });
    planet.run();
    return planet.pause_ms();
}

TEST(FailoverLong, PermissionOutlastsAnElectionOfTheDirectory) {
    EXPECT_LE(pause_ms_during_an_election(), 200);
#if DISTKV_MUTANTS
    const base::PlantedBug bug("control_permits_too_briefly");
    EXPECT_GT(pause_ms_during_an_election(), 200);
#endif
}

TEST(FailoverLong, ASuccessorWithAWrongClockStampsByTheRightTime) {
    for (const Duration off : {-1h, 1h}) {
        workloads::Ledger ledger({1}, [] { return 0; });
        Protected planet(1, Acknowledge::kSemiSync, 12s);
        const auto write = [&](ThreeNodes&) { planet.spawn(3, ledger.write(*planet.running(3))); };
        planet.at(kStruckAt - 2s,
                  [off](ThreeNodes& its) { its.planet().node({2}).clock().jump(off); });
        planet.at(kStruckAt - 1s, write);
        planet.at(kStruckAt, [](ThreeNodes& its) { its.planet().node({1}).crash(); });
        planet.at(kStruckAt + 9s, write);
        planet.run();
        EXPECT_LE(planet.pause_ms(), 10'000);
        const Duration apart =
            ledger.writes().at(1).stamp.physical() - ledger.writes().at(0).stamp.physical();
        EXPECT_LT(std::chrono::abs(apart - 10s), 1s);
    }
}

// Runs one action on the key "k". Sets `shown` if the answer had a value.
Task<void> ask_for_k(node::Running& running, model::Action action, model::Level level,
                     bool& shown) {
    const auto reply = co_await running.coordinator.execute(
        {.context = {.keyspace = {1},
                     .level = level,
                     .budget = time::Budget::starting(running.world.mono_now(), 1s)},
         .ops = {{"k", action}}});
    shown = reply && reply->answers.front().version != model::Version();
}

// The home takes a write just after it was cut off. Then a client reads that key there.
bool shows_what_vanishes(model::Level level) {
    bool written = false;
    bool before = false;
    bool after = false;
    Protected planet(1, Acknowledge::kSemiSync, 10s);
    const auto ask = [&](Duration at, std::uint64_t node, const model::Action& action,
                         bool& shown) {
        planet.at(kStruckAt + at, [=, &planet, &shown](ThreeNodes&) {
            planet.spawn(node, ask_for_k(*planet.running(node), action, level, shown));
        });
    };
    planet.at(kStruckAt, [&](ThreeNodes&) { planet.cut_off(1); });
    ask(10ms, 1, model::Increment{1}, written);
    ask(100ms, 1, model::Get{}, before);
    ask(8s, 3, model::Get{}, after);
    planet.run();
    EXPECT_FALSE(written);
    return before && !after;
}

TEST(Failover, OnlyEventualReadsShowWhatMayVanish) {
    EXPECT_TRUE(shows_what_vanishes(model::Level::kEventual));
    EXPECT_FALSE(shows_what_vanishes(model::Level::kSession));
    EXPECT_FALSE(shows_what_vanishes(model::Level::kStrong));
#if DISTKV_MUTANTS
    const base::PlantedBug bug("partition_shows_unacknowledged");
    EXPECT_TRUE(shows_what_vanishes(model::Level::kStrong));
#endif
}

// Ireland is chosen as the standby just after it was cut off. It lacks a write that the home had
// acknowledged alone. Then the home is cut off instead.
bool loses_to_a_new_standby() {
    workloads::Ledger ledger({1}, [] { return 0; });
    Protected planet(1, Acknowledge::kAsync, 18s);
    planet.spawn_at(kStruckAt - 2s, 1,
                    [](node::Running& here) { return ThreeNodes::pause(here, "asia-pac"); });
    planet.at(kStruckAt, [&](ThreeNodes&) {
        planet.cut_off(2);
        planet.spawn(1, ledger.write(*planet.running(1)));
        planet.spawn(1, Protected::protect(*planet.running(1), Acknowledge::kSemiSync));
    });
    planet.at(kStruckAt + 3s, [&](ThreeNodes&) {
        planet.planet().fabric().mend_everything();
        planet.cut_off(1);
    });
    planet.spawn_at(kStruckAt + 13s, 2,
                    [&](node::Running& here) { return ledger.read_back(here); });
    planet.run();
    EXPECT_TRUE(ledger.writes().front().acknowledged);
    return !ledger.check(time::kHlcMax).empty();
}

TEST(Failover, AStandbyCountsOnlyOnceItHasEverything) {
    EXPECT_FALSE(loses_to_a_new_standby());
#if DISTKV_MUTANTS
    const base::PlantedBug bug("control_confirms_too_early");
    EXPECT_TRUE(loses_to_a_new_standby());
#endif
}

// Deposes a living home. Then a replication batch of its former epoch arrives late.
Task<void> send_late(node::Running& running, bool& taken) {
    const directory::State& state = running.directory.state();
    const GroupId home = state.branches_in({1}).front();
    const GroupId here = state.branches_in({1}, *state.region_named("eu-west")).front();
    const std::uint64_t epoch = state.find(home)->epoch;
    co_await ThreeNodes::submit(running, directory::FailOver{.homes = {{home, epoch}}});
    while (running.store.find(here)->now().state.epoch == epoch) {
        co_await running.store.applied().wait();
    }
    taken = (co_await running.partitions.follower.follow(here, {.source = home},
                                                         {.epoch = epoch, .asks_permission = true}))
                .has_value();
}

bool takes_a_late_batch() {
    bool taken = true;
    Protected planet(1, Acknowledge::kSemiSync, 3s);
    planet.spawn_at(kStruckAt, 2, [&](node::Running& here) { return send_late(here, taken); });
    planet.run();
    return taken;
}

TEST(Failover, ABranchRefusesTheEpochOfADeposedHome) {
    EXPECT_FALSE(takes_a_late_batch());
#if DISTKV_MUTANTS
    const base::PlantedBug bug("partition_follows_old_epochs");
    EXPECT_TRUE(takes_a_late_batch());
#endif
}

// ---- docs/operate/availability.md

// Adds a cell to the row for each level of reads, and one for a write.
Task<void> probe(node::Running& running, std::string& row) {
    using enum model::Level;
    const auto cell = [&](model::Level level, model::OnPartition on_partition,
                          model::Action action) -> Task<void> {
        model::Certificate reached;
        const auto reply = co_await running.served.keys().run(
            {.keyspace = {1},
             .level = level,
             .age_max_ms = 2000,
             .on_partition = on_partition,
             .budget = time::Budget::starting(running.world.mono_now(), 2500ms),
             .certificate = &reached},
            {{"probe", action}}, {});
        row += !reply                                             ? " no |"
               : reached.level == kEventual && level != kEventual ? " stale |"
                                                                  : " yes |";
    };
    for (const model::Level level :
         {kNone, kEventual, kPrefix, kSession, kCausal, kBounded, kQuorum, kStrong}) {
        co_await cell(level, model::OnPartition::kConsistent, model::Get{});
    }
    for (const model::Level level : {kBounded, kQuorum, kStrong}) {
        co_await cell(level, model::OnPartition::kAvailable, model::Get{});
    }
    co_await cell(kStrong, model::OnPartition::kConsistent, model::Increment{1});
}

// The page tells the worst case: the partition is written just as the fault begins.
Task<void> write_beside_the_probe(node::Running& running) {
    static_cast<void>(co_await running.served.keys().run(
        {.keyspace = {1}, .budget = time::Budget::starting(running.world.mono_now(), 1s)},
        {{"{probe}beside", model::Increment{1}}}, {}));
}

// A semi-sync keyspace may get another mode, or a tag, some time before the fault.
using Arrange = void (*)(directory::Policy& policy, const std::vector<model::RegionId>& regions);

Task<void> rearrange(node::Running& running, Arrange arrange) {
    const directory::Keyspace& keyspace = *running.directory.state().find(KeyspaceId{1});
    directory::SetPolicy command{{1}, keyspace.policy_version, keyspace};
    arrange(command.policy, keyspace.regions);
    co_await ThreeNodes::submit(running, std::move(command));
}

std::string matrix_of(Acknowledge acknowledge, Arrange arrange = nullptr) {
    const Duration struck_at = kStruckAt + (arrange == nullptr ? 0s : 15s);
    const std::pair<std::string, void (*)(Protected&)> faults[] = {
        {"home dead", [](Protected& its) { its.planet().node({1}).crash(); }},
        {"home cut off", [](Protected& its) { its.cut_off(1); }},
        {"home hears, but is not heard", [](Protected& its) { its.cut_off(1, true); }},
        {"nearest region dead", [](Protected& its) { its.planet().node({2}).crash(); }},
        {"far region cut off", [](Protected& its) { its.cut_off(3); }}};
    std::string table =
        "| fault | client in | none | eventual | prefix | session | causal | bounded | quorum | "
        "strong | bounded, ap | quorum, ap | strong, ap | write "
        "|\n|---|---|---|---|---|---|---|---|---|---|---|---|---|---|\n";
    for (const auto& [name, strike] : faults) {
        std::map<std::uint64_t, std::string> rows;
        Protected planet(1, acknowledge, struck_at - kStruckAt + 28s);
        if (arrange != nullptr) {
            planet.spawn_at(kStruckAt, 1,
                            [arrange](node::Running& here) { return rearrange(here, arrange); });
        }
        planet.spawn_at(struck_at - 2s, 1, write_beside_the_probe);
        planet.at(struck_at, [&](ThreeNodes&) {
            strike(planet);
            for (const std::uint64_t node : {1, 3}) {  // Either may be the probe's home.
                if (planet.planet().node({node}).up()) {
                    planet.spawn(node, write_beside_the_probe(*planet.running(node)));
                }
            }
        });
        planet.at(struck_at + 10s, [&](ThreeNodes&) {
            for (const std::uint64_t node : {1, 3}) {
                if (planet.running(node) != nullptr) {
                    planet.spawn(node, probe(*planet.running(node), rows[node]));
                }
            }
        });
        planet.run();
        for (const auto& [node, row] : rows) {
            table +=
                "| " + name + " | " + std::string(three_continents()[node - 1]) + " |" + row + "\n";
        }
    }
    return table;
}

TEST(FailoverLong, ThePageAboutAvailabilityIsTrue) {
    std::stringstream page;
    page << std::ifstream("docs/operate/availability.md").rdbuf();
    for (const Acknowledge each :
         {Acknowledge::kAsync, Acknowledge::kSemiSync, Acknowledge::kSync}) {
        const std::string section =
            (each == Acknowledge::kAsync ? "## Async\n" : "## Semi-sync and sync\n") +
            matrix_of(each);
        EXPECT_TRUE(page.str().contains(section)) << "the page should say:\n" << section;
    }
    const std::pair<std::string, Arrange> others[] = {
        {"## Global\n", [](directory::Policy& policy,
                           const auto& regions) { policy.set_mode(directory::Global{regions}); }},
        {"## A tag with its home in the far region\n",
         [](directory::Policy& policy, const auto& regions) {
             policy.tags["probe"] = regions.back();
         }}};
    for (const auto& [title, arrange] : others) {
        const std::string section = title + matrix_of(Acknowledge::kSemiSync, arrange);
        EXPECT_TRUE(page.str().contains(section)) << "the page should say:\n" << section;
    }
}

// ---- The swarm

ClusterReport with_disasters(std::uint64_t seed) {
    return run_cluster({.seed = seed,
                        .nodes = 3,
                        .calm = true,
                        .regions = three_continents(),
                        .branches = true,
                        .disasters = true,
                        .length = 90s});
}

TEST(FailoverLong, DisastersLoseNothingButWhatIsAdmitted) {
    sim::SwarmReport swarm;
    for (std::uint64_t seed = 1; seed <= 8; ++seed) {
        const ClusterReport report = with_disasters(seed);
        EXPECT_EQ(first_violation(report), "") << "seed " << seed;
        swarm.add(report);
    }
    EXPECT_GE(swarm.figures().at("failovers"), 4);
    EXPECT_GE(swarm.figures().at("writes read back"), 2000);
}

TEST(FailoverLong, SeedsThatOnceShowedABugShowNoneNow) {
    const std::pair<std::uint64_t, const char*> seeds[] = {
        {222, "a branch got a copy just before it succeeded, and stamped seconds ahead"},
        {263, "a list of orphans was never tended, because its questions filled an outbox"},
        {1021, "a discarded orphan stayed listed after a second failover had brought it back"},
        {1413, "a standby stood on the node of its home"},
        {1601, "a living home was deposed again and again, because a leaving replica was dead"}};
    for (const auto& [seed, bug] : seeds) {
        const ClusterReport report = run_cluster({.seed = seed,
                                                  .nodes = cluster_nodes(seed, 3),
                                                  .regions = first_regions(3),
                                                  .branches = true,
                                                  .disasters = true,
                                                  .length = 120s});
        EXPECT_EQ(first_violation(report), "") << bug;
        EXPECT_TRUE(report.unfinished.empty()) << bug;
    }
}

#if DISTKV_MUTANTS
class FailoverBugsLong : public ::testing::TestWithParam<const char*> {};

TEST_P(FailoverBugsLong, AreFound) {
    expect_caught(GetParam(), "", 60, with_disasters);
}

INSTANTIATE_TEST_SUITE_P(
    , FailoverBugsLong,
    ::testing::Values("control_promotes_too_early", "control_promotes_any_branch",
                      "node_ignores_hanging_disk", "replication_trusts_an_old_disk",
                      "control_narrows_at_home_first", "partition_acknowledges_alone",
                      "partition_needs_no_permission", "partition_joins_past_the_cutoff",
                      "coordinator_admits_lost_sessions"));

// A successor has writes above the cut only if its partitions have come unequally far. Regions of
// one node seldom have that. With three nodes, of which one stalls first, two of four seeds had it.
ClusterReport with_a_home_that_dies_in_turn(std::uint64_t number) {
    const auto plan = [first = NodeId{1 + (number % 3 * 3)}](sim::Planet& planet) {
        auto& events = planet.stage().events;
        events.schedule_in(25s, [&planet, first] { planet.node(first).pause(); });
        for (const std::uint64_t node : {1, 4, 7}) {
            events.schedule_in(25800ms, [&planet, node] { planet.node({node}).crash(); });
        }
    };
    return run_cluster({.seed = (40 * number) + 6,  // These are async (faults/disasters.cc).
                        .nodes = 9,
                        .calm = true,
                        .regions = three_continents(),
                        .branches = true,
                        .disasters = true,
                        .random_disasters = false,
                        .length = 90s,
                        .plan = plan});
}

TEST(SkippedCutBug, IsFound) {
    expect_caught("partition_skips_the_cut", "was written after the cut", 12,
                  with_a_home_that_dies_in_turn);
}
#endif

}  // namespace
}  // namespace distkv::scenario::test
