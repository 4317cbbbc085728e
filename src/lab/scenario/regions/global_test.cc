// Global keyspaces (decision 50), story by story. Clients write through every node all the time.
#include "directory/global.h"

#include <gtest/gtest.h>

#include "scenario/regions/globe_test.h"

namespace distkv::scenario::test {
namespace {

std::size_t change_modes(std::uint64_t each) {
    Globe globe(each);
    globe.tell(1, [](Globetrotter& here) -> Task<void> {
        co_await here.say("SET a primary");
        co_await here.set("mode", R"("global")");
        EXPECT_EQ(here.state().contents().branches.size(), 8U);
        EXPECT_EQ(co_await here.say("SET a global GET"), R"("primary")");
        co_await here.set("mode", R"("primary")");
        EXPECT_EQ(here.state().contents().branches.size(), 24U);
        EXPECT_EQ(co_await here.say("GET a"), R"("global")");
        EXPECT_TRUE(here.state().find(kDefaultKeyspace)->failovers.empty());
    });
    globe.play();
    globe.expect_all_write(50, Globe::kBegins);
    return globe.unprotected;
}

TEST(Global, TheModeChangesUnderLoadAndIsNeverUnprotected) {
    EXPECT_EQ(change_modes(1), 0U);
}

// The home moves while the keyspace is empty, so an empty branch has all that the new home began
// with. Then the home writes without branches, and gets new ones. Returns whether all is well.
bool gets_branches_again(const char* setting, const char* without, const char* with) {
    Globe globe(1);
    bool is_well = false;
    globe.tell(3, [&](Globetrotter& here) -> Task<void> {
        const auto set = [&here](std::string name, std::string json) -> Task<void> {
            EXPECT_EQ(co_await here.try_set(name, json, "x"), "OK");
            co_await here.node.world.sleep_for(25s);
        };
        EXPECT_EQ(co_await here.create(R"("name":"x")"), "OK");
        co_await set("home", R"("eu-west")");
        co_await set(setting, without);
        EXPECT_EQ(co_await here.at(2, "SELECT x,SET a first,SET a last"), "OK");
        co_await set(setting, with);
        const bool is_last = co_await here.at(3, "SELECT x,WITH strong GET a") == "last";
        is_well =
            is_last && here.state().find(*here.state().keyspace_named("x"))->failovers.empty();
    });
    globe.play();
    return is_well;
}

TEST(Global, NewBranchesLoseNothingOfAHomeThatMovedWhileEmpty) {
    EXPECT_TRUE(gets_branches_again("mode", R"("global")", R"("primary")"));
    EXPECT_TRUE(gets_branches_again("regions", R"(["eu-west"])", R"(["eu-west","us-east"])"));
}

// Two nodes crash in turn while the change is under way.
TEST(GlobalLong, ItChangesFromActiveAndBackWhileLeadersCrash) {
    Globe globe(1);
    globe.tell(3, [&](Globetrotter& here) -> Task<void> {
        co_await here.set("mode", R"("active")");
        for (const std::string mode : {"global", "active"}) {
            EXPECT_EQ(co_await here.say("SET " + mode + " kept"), "OK");
            EXPECT_EQ(co_await here.try_set("mode", '"' + mode + '"'), "OK");
            for (std::uint64_t n = 0; n < 4; ++n) {
                sim::Node& victim = globe.planet().node({1 + (n % 2)});
                globe.at(0s, [&victim](ThreeNodes&) { victim.crash(); });
                globe.at(500ms, [&victim](ThreeNodes&) { victim.start(); });
                co_await here.node.world.sleep_for(4s);
            }
            co_await here.settle();
            const directory::Keyspace& keyspace = *here.state().find(kDefaultKeyspace);
            EXPECT_EQ(keyspace.is_global(), mode == "global");
            EXPECT_EQ(keyspace.mode() == model::Mode::kActive, mode == "active");
            EXPECT_EQ(here.state().contents().branches.size(), mode == "active" ? 24U : 8U);
            EXPECT_EQ(co_await here.say("GET global"), R"("kept")");
        }
        EXPECT_EQ(co_await here.say("GET active"), R"("kept")");
    });
    globe.play();
}

TEST(GlobalLong, TheModeChangesInRegionsOfThreeNodes) {
    EXPECT_EQ(change_modes(3), 0U);
}

// Node 5 is in Ireland.
std::size_t change_voters() {
    Globe globe(3);
    globe.tell(1, [](Globetrotter& here) -> Task<void> {
        co_await here.set("mode", R"("global")");
        co_await here.set("replication", "5");
        for (const auto& [group, branch] : here.state().contents().branches) {
            EXPECT_EQ(directory::wanted_voters(branch), 5U);
        }
        co_await ThreeNodes::submit(here.node, directory::Drain{{5}});
        co_await here.settle();
        EXPECT_TRUE(here.state().branches_on({5}).empty());
        co_await here.set("replication", "3");
    });
    globe.play();
    globe.expect_all_write(50, Globe::kBegins);
    return globe.unprotected;
}

TEST(GlobalLong, NoRegionHoldsHalfOfTheVotersBetweenTwoMoves) {
    EXPECT_EQ(change_voters(), 0U);
}

#if DISTKV_MUTANTS
TEST(PlantedBugsLong, OfGlobalKeyspacesAreFound) {
    for (const char* name : {"directory_drops_branches_early", "directory_gathers_early"}) {
        const base::PlantedBug bug(name);
        EXPECT_GT(change_modes(1), 0U) << name;
    }
    {
        const base::PlantedBug bug("partition_lets_join_a_lone_log");
        EXPECT_FALSE(gets_branches_again("mode", R"("global")", R"("primary")"));
        EXPECT_FALSE(gets_branches_again("regions", R"(["eu-west"])", R"(["eu-west","us-east"])"));
    }
    const base::PlantedBug bug("directory_spans_one_by_one");
    EXPECT_GT(change_voters(), 0U);
}
#endif

TEST(Global, WritesGoOnAfterOneElectionWhenTheFirstRegionDies) {
    Globe globe(1);
    Duration died{};
    globe.tell(2, [&](Globetrotter& here) -> Task<void> {
        co_await here.set("mode", R"("global")");
        EXPECT_EQ(globe.partitions_led_by(1), 8U);
        EXPECT_EQ(co_await here.say("SET a kept"), "OK");
        died = globe.now();
        globe.at(0s, [](ThreeNodes& its) { its.planet().node({1}).crash(); });
        co_await here.node.world.sleep_for(15s);
        EXPECT_EQ(co_await here.say("WITH strong GET a"), R"("kept")");
        EXPECT_TRUE(here.state().find(kDefaultKeyspace)->failovers.empty());
        const auto said = co_await ask_http(here.node.world, 2, {.target = "/v1/keyspaces"}, 5s);
        EXPECT_SAYS(said.body, R"("degraded")");
        globe.at(0s, [](ThreeNodes& its) { its.planet().node({1}).start(); });
        co_await here.node.world.sleep_for(15s);
        EXPECT_EQ(globe.partitions_led_by(1), 8U);
    });
    globe.play();
    EXPECT_LT(globe.expect_all_write(50, died, died + 25s, 1), 5000);
}

// One partition has one voter in Tokyo, so two of these three nodes have no replica.
TEST(GlobalLong, AWriteTakesOneRoundTripAndWeakerReadsStayLocal) {
    Globe globe(3);
    globe.tell(1, [&](Globetrotter& here) -> Task<void> {
        EXPECT_EQ(co_await here.call("POST", "/v1/keyspaces",
                                     R"({"name":"world","mode":"global","partitions":1})"),
                  "OK");
        co_await here.node.world.sleep_for(5s);
        co_await here.say("SELECT world");
        const Duration write = co_await here.median("SET a 1", "OK");
        EXPECT_LT(write,
                  *here.node.host.measured_round_trip(world::control_address({4})) * 115 / 100);
    });
    for (std::uint64_t node = 7; node <= 9; ++node) {
        const auto read = [](Globetrotter& here) -> Task<void> {
            co_await here.say("SELECT world");
            for (const char* level : {"eventual", "session", "bounded 1s", "prefix", "causal"}) {
                const std::string line = fmt::format("WITH {} GET a", level);
                EXPECT_LT(co_await here.median(line, R"("1")"), 10ms) << line;
            }
        };
        globe.tell(node, read, Globe::kBegins + 12s);
    }
    globe.play();
}

// Without a ceiling the safe time would stand still.
TEST(Global, TheCeilingOutlastsALongRoundTrip) {
    Globe globe(1);
    globe.tell(1, [&](Globetrotter& here) -> Task<void> {
        co_await here.set("mode", R"("global")");
        globe.set_delay({1}, {2}, 150ms);
        globe.set_delay({1}, {3}, 150ms);
        co_await here.node.world.sleep_for(10s);
        const GroupId group = *here.state().branch_of(kDefaultKeyspace, {});
        std::size_t lapsed = 0;
        for (int i = 0; i < 500; ++i) {
            const Hlc now = Hlc::at(here.node.clock.stamping_wall());
            here.node.partitions.recency.close(group);
            lapsed += i > 100 && here.node.host.find(group)->core.ceiling() < now ? 1 : 0;
            co_await here.node.world.sleep_for(10ms);
        }
        EXPECT_EQ(lapsed, 0U);
    });
    globe.play();
}

TEST(Global, WhatCannotHoldIsRefusedWithTheReason) {
    Globe globe(1);
    globe.tell(1, [&](Globetrotter& here) -> Task<void> {
        const std::pair<const char*, const char*> refused[] = {
            {R"("regions":["us-east","eu-west"])", "needs 3 to 7 regions"},
            {R"("acknowledge":"async")", "is always sync"},
            {R"("failover":"always")", "has no standby, failover"}};
        for (const auto& [setting, why] : refused) {
            const std::string body = fmt::format(R"({{"name":"x","mode":"global",{}}})", setting);
            EXPECT_SAYS(co_await here.call("POST", "/v1/keyspaces", body), why);
        }
        co_await here.set("mode", R"("global")");
        EXPECT_SAYS(co_await here.try_set("regions", R"(["us-east"])"), "needs 3 to 7 regions");
        co_await here.set("home", R"("asia-pac")");
        EXPECT_EQ(globe.partitions_led_by(3), 8U);
        co_await ThreeNodes::submit(here.node, directory::Drain{{2}});
        co_await here.settle();
        EXPECT_SAYS(globe.verdict_at(1).text, "needs an active node in three of its regions");
    });
    globe.play();
}

}  // namespace
}  // namespace distkv::scenario::test
