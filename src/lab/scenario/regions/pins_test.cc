// Pinned keyspaces (decision 51), story by story. Node 3, in Tokyo, is outside.
#include "directory/pins.h"

#include <gtest/gtest.h>

#include "admin/status/region_watch.h"
#include "node/assembly.h"
#include "orphans/list.h"
#include "scenario/regions/globe_test.h"
#include "workloads/support/customs.h"

namespace distkv::scenario::test {
namespace {

constexpr const char* kPinned = R"("name":"eu","allow":["us-east","eu-west"],"journal":"1h")";

// Counts the frames from and to Tokyo that have a marker.
struct TokyoCustoms {
    explicit TokyoCustoms(Globe& globe) {
        globe.planet().fabric().tap = [this](NodeId from, NodeId to, ByteView frame) {
            if (from.value == 3 || to.value == 3) {
                pinned += customs.is_in_frame("Mustermann", frame) ? 1 : 0;
                free += customs.is_in_frame("Everyman", frame) ? 1 : 0;
            }
        };
    }
    workloads::Customs customs;
    std::size_t pinned = 0;
    std::size_t free = 0;
};

TEST(Pins, ANodeOutsideRedirectsAndForwardsNothing) {
    Globe globe(1);
    const TokyoCustoms tokyo(globe);
    globe.tell(3, [](Globetrotter& here) -> Task<void> {
        EXPECT_EQ(co_await here.create(kPinned), "OK");
        std::string often = "SELECT eu,MSET";
        for (int i = 0; i < 5000; ++i) {  // So it is hot.
            often += " Mustermann Mustermann";
        }
        EXPECT_EQ(co_await here.at(1, often), "OK");
        const std::string hot = co_await here.get("/v1/hot?keyspace=eu");
        EXPECT_TRUE(hot.contains(R"("keyspace":"eu")") && !hot.contains("Mustermann")) << hot;
        const auto inside = co_await ask_http(here.node.world, 2, {.target = "/v1/hot"}, 5s);
        EXPECT_SAYS(inside.body, "Mustermann");
        for (const std::string asked :
             {"GET Mustermann", "SET Mustermann 1", "MGET Mustermann b",
              "WITH eventual GET Mustermann", "WITH none SET Mustermann 1", "BEGIN,GET Mustermann",
              "SUBSCRIBE news", "SCAN 0", "KEYS *", "BLPOP Mustermann 1", "EXPLAIN GET Mustermann",
              "PUBLISH news Mustermann", "FLUSHDB", "MULTI,INCR Mustermann,EXEC"}) {
            EXPECT_SAYS(co_await here.at(3, "SELECT eu," + asked), "PINNED keyspace 'eu'") << asked;
        }
        EXPECT_SAYS(co_await here.at(3, "SELECT eu,GET a"), "connect to us-east (RESP node-1:6379");
        EXPECT_EQ(co_await here.at(3, "SELECT eu,DBSIZE"), "1");
        EXPECT_SAYS(co_await here.get("/v1/kv/eu/Mustermann"), "wrong-node");
        EXPECT_SAYS(co_await here.get("/v1/orphans?keyspace=eu"), "wrong-node");
        const std::string ledger = co_await here.get("/v1/keyspaces/eu/residency");
        EXPECT_SAYS(ledger, R"("state":"pinned")");
        EXPECT_SAYS(ledger, R"("way":"stream","region":"eu-west")");
        EXPECT_SAYS(ledger, R"("way":"requests","region":"asia-pac","calls":0,"sent_bytes":0)");
        co_await here.at(1, "SET Everyman " + std::string(1000, 'x'));
        co_await here.node.world.sleep_for(1s);
    });
    globe.play();
    EXPECT_EQ(tokyo.pinned, 0U);
    EXPECT_GT(tokyo.free, 0U);
}

TEST(Pins, TheLedgerSurvivesACrashAndAStop) {
    Globe globe(1);
    globe.set_reactors({1, 1, 2});
    globe.tell(1, [&](Globetrotter& here) -> Task<void> {
        const auto refuse_twice = [&]() -> Task<void> {
            for (int i = 0; i < 2; ++i) {
                EXPECT_SAYS(co_await here.at(3, "SELECT eu,WITH none GET a"), "PINNED");
            }
        };
        // Returns what Tokyo says after a restart.
        const auto restart = [&](void (sim::Node::*end)()) -> Task<admin::NodeLedger> {
            globe.at(0s, [end](ThreeNodes& its) { (its.planet().node({3}).*end)(); });
            globe.at(10s, [](ThreeNodes& its) { its.planet().node({3}).start(); });
            co_await here.node.world.sleep_for(20s);
            const std::string said = co_await here.get("/v1/keyspaces/eu/residency");
            co_return admin::from_json<admin::Residency>(said).value().nodes.at(2);
        };
        EXPECT_EQ(co_await here.create(kPinned), "OK");
        co_await refuse_twice();
        co_await here.node.world.sleep_for(6s);
        const admin::NodeLedger crashed = co_await restart(&sim::Node::crash);
        EXPECT_EQ(crashed.lines.at(0).refused, 2U);
        co_await refuse_twice();
        const admin::NodeLedger stopped = co_await restart(&sim::Node::stop);
        EXPECT_EQ(stopped.lines.at(0).refused, 4U);
        EXPECT_EQ(stopped.since.value(), crashed.since.value());
    });
    globe.play();
}

// Later releases must read this.
TEST(Pins, TheFileOfTheLedgerKeepsItsForm) {
    const admin::KeptLedger ledger{"noon", {{"7", "stream", "eu-west", 1, 2, 3, 4}}};
    EXPECT_EQ(admin::to_json(ledger).line(),
              R"({"since":"noon","lines":[{"keyspace":"7","way":"stream","region":"eu-west",)"
              R"("calls":1,"sent_bytes":2,"received_bytes":3,"refused":4}]})");
}

std::size_t cut_the_inner_link() {
    Globe globe(1);
    const TokyoCustoms tokyo(globe);
    globe.tell(2, [&](Globetrotter& here) -> Task<void> {
        EXPECT_EQ(co_await here.create(kPinned), "OK");
        globe.cut({1}, {2});
        co_await here.node.world.sleep_for(3s);
        co_await here.at(2, "SELECT eu,SET Mustermann 1");
        EXPECT_EQ(co_await here.at(2, "SET Everyman 1"), "OK");
        globe.mend({1}, {2});
        co_await here.node.world.sleep_for(15s);
        EXPECT_EQ(co_await here.at(2, "SELECT eu,SET Mustermann 2"), "OK");
    });
    globe.play();
    EXPECT_GT(tokyo.free, 0U);
    return tokyo.pinned;
}

TEST(Pins, ADetourStaysInside) {
    EXPECT_EQ(cut_the_inner_link(), 0U);
}

// Returns a file in Tokyo that has the marker in the end.
std::optional<std::string> narrow_the_pin() {
    Globe globe(1);
    const auto in_tokyo = [&] {
        return workloads::Customs::find_on_disk("Mustermann", globe.planet().node({3}));
    };
    std::optional<std::string> left;
    globe.tell(1, [&](Globetrotter& here) -> Task<void> {
        EXPECT_EQ(co_await here.create(R"("name":"eu")"), "OK");
        EXPECT_EQ(co_await here.at(3, "SELECT eu,SET Mustermann 1"), "OK");
        co_await here.node.world.sleep_for(5s);
        EXPECT_TRUE(in_tokyo());
        const std::string both = R"(["us-east","eu-west"])";
        EXPECT_SAYS(co_await here.try_set("allow", both, "eu"), "would have a copy in asia-pac");
        globe.at(0s, [](ThreeNodes& its) { its.planet().node({3}).crash(); });
        EXPECT_EQ(co_await here.try_set("regions", both, "eu"), "OK");
        EXPECT_EQ(co_await here.try_set("allow", both, "eu"), "OK");
        co_await here.node.world.sleep_for(10s);
        EXPECT_SAYS(co_await here.get("/v1/keyspaces/eu/residency"),
                    R"("state":"pinning","waits_for":[3])");
        globe.at(0s, [](ThreeNodes& its) { its.planet().node({3}).start(); });
        const directory::Keyspace& eu = *here.state().find(*here.state().keyspace_named("eu"));
        while (!eu.unconfirmed.empty()) {
            co_await here.node.world.sleep_for(1ms);
        }
        // It must know the pin from its own disk.
        globe.cut({3}, {1});
        globe.cut({3}, {2});
        globe.at(0s, [](ThreeNodes& its) { its.planet().node({3}).crash(); });
        globe.at(100ms, [](ThreeNodes& its) { its.planet().node({3}).start(); });
        co_await here.node.world.sleep_for(5s);
        left = in_tokyo();
        const directory::State& there = globe.running(3)->directory.state();
        EXPECT_TRUE(there.find(*there.keyspace_named("eu"))->pin.is_set());
    });
    globe.play();
    return left;
}

TEST(Pins, ANarrowerOneHoldsOnlyWhenTheDisksOutsideAreClean) {
    EXPECT_EQ(narrow_the_pin(), std::nullopt);
}

#if DISTKV_MUTANTS
TEST(PlantedBugsLong, OfPinsAreFound) {
    {
        const base::PlantedBug bug("calls_detour_anywhere");
        EXPECT_GT(cut_the_inner_link(), 0U);
    }
    const base::PlantedBug bug("node_confirms_a_pin_uncleaned");
    EXPECT_NE(narrow_the_pin(), std::nullopt);
}
#endif

TEST(Pins, AListOfOrphansNamesTheKeyspacesThatItLeavesOut) {
    Globe globe(1);
    globe.tell(
        1,
        [](Globetrotter& here) -> Task<void> {
            EXPECT_EQ(co_await here.create(kPinned), "OK");
            const auto home = here.state().branch_of(*here.state().keyspace_named("eu"), {});
            const orphans::Parts parts = node::orphan_parts(here.node);
            EXPECT_TRUE(co_await orphans::List::find_or_make(parts, *home, true));
            EXPECT_SAYS(co_await here.get("/v1/orphans"), R"("left_out":[])");
            const auto outside =
                co_await ask_http(here.node.world, 3, {.target = "/v1/orphans"}, 5s);
            EXPECT_SAYS(outside.body, R"("left_out":["eu"])");
        },
        12s);
    globe.play();
}

TEST(Pins, AViewHasThePinOfItsSource) {
    Globe globe(1);
    globe.tell(1, [](Globetrotter& here) -> Task<void> {
        EXPECT_EQ(co_await here.create(R"("name":"eu","journal":"1h")"), "OK");
        EXPECT_EQ(
            co_await here.call("POST", "/v1/views",
                               R"({"name":"towns","from":"eu","field":"town","partitions":1})"),
            "OK");
        const std::string both = R"(["us-east","eu-west"])";
        EXPECT_EQ(co_await here.try_set("regions", both, "eu"), "OK");
        EXPECT_SAYS(co_await here.try_set("allow", both, "eu"),
                    "its view 'towns' gets the same pin");
        EXPECT_EQ(co_await here.try_set("regions", both, "towns"), "OK");
        EXPECT_EQ(co_await here.try_set("allow", both, "eu"), "OK");
        EXPECT_SAYS(co_await here.try_set("allow", R"(["any"])", "towns"),
                    "it has the pin of 'eu'");
        EXPECT_SAYS(co_await here.try_set("regions", R"(["us-east","asia-pac"])", "towns"),
                    "outside allow=");
        co_await here.node.world.sleep_for(5s);
        EXPECT_SAYS(co_await here.at(3, "SELECT towns,SCAN 0"), "PINNED");
    });
    globe.play();
}

TEST(Pins, WhatCannotHoldIsRefusedWithTheReason) {
    Globe globe(1);
    globe.tell(1, [](Globetrotter& here) -> Task<void> {
        const std::pair<const char*, const char*> refused[] = {
            {R"("standby":"asia-pac")", "the standby must be one of"},
            {R"("regions":["eu-west","asia-pac"])",
             "a copy in asia-pac, outside allow=us-east,eu-west"},
            {R"("mode":"global")", "needs 3 to 7 regions"},
            {R"("mode":"pinned")", "name its regions in 'allow'"},
            {R"("sun":"08:00/asia-pac")", "'sun' names asia-pac"}};
        for (const auto& [setting, why] : refused) {
            EXPECT_SAYS(co_await here.create(fmt::format("{},{}", kPinned, setting)), why);
        }
        EXPECT_SAYS(co_await here.try_set("allow", R"(["us-east"])"),
                    "every node serves 'default'");
    });
    globe.play();
}

}  // namespace
}  // namespace distkv::scenario::test
