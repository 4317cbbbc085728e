// An operator asks whether the regions are equal now.
#include <gtest/gtest.h>

#include "admin/api/regions.h"
#include "scenario/regions/active_story_test.h"
#include "scenario/regions/globe_test.h"

namespace distkv::scenario::test {
namespace {

Task<admin::Comparison> ask_to_compare(Globetrotter& here, admin::CompareRegions request) {
    const auto said = co_await ask_http(here.node.world, here.node.world.node().value,
                                        question_for(admin::kCompareRegions, request, ""), 20s);
    EXPECT_EQ(said.status, 200) << said.body;
    co_return answer_in(admin::kCompareRegions, said).value_or(admin::Comparison());
}

// Returns the last verdict, and then its findings.
Task<std::string> final_verdict(Globetrotter& here, std::string keyspace,
                                std::optional<std::uint64_t> since_us = {}) {
    admin::Comparison all = co_await ask_to_compare(here, {keyspace, since_us});
    while (all.verdict == admin::Likeness::kComparing) {
        co_await here.node.world.sleep_for(250ms);
        all = co_await ask_to_compare(here, {keyspace, all.since_us});
    }
    std::string text = admin::plain_text(admin::to_json(all.verdict));
    for (const admin::Finding& one : all.findings) {
        text += fmt::format(" | {} {} {}: {}", one.keyspace, one.partitions,
                            admin::plain_text(admin::to_json(one.verdict)), one.detail);
    }
    co_return text;
}

Task<void> write_to_shop(Globetrotter& here, std::uint64_t node, std::size_t& writes) {
    for (;; ++writes) {
        co_await here.at(node, fmt::format("SELECT shop,INCR n{0},SET t{0} v PX 900", writes % 8));
        co_await here.node.world.sleep_for(20ms);
    }
}

void compare_in_mode(const std::string& mode) {
    Globe globe(1);
    globe.set_reactors({2, 1, 2});
    globe.tell(1, [&](Globetrotter& here) -> Task<void> {
        EXPECT_EQ(co_await here.create(R"("name":"shop","mode":")" + mode + '"'), "OK");
        co_await here.node.world.sleep_for(10s);
        EXPECT_EQ(co_await here.at(1, "SELECT shop,SET k good"), "OK");
        std::size_t writes = 0;
        world::Scope load(here.node.world.scheduler());
        for (std::uint64_t node = 1; node <= 3; ++node) {
            load.spawn("write", write_to_shop(here, node, writes));
        }
        for (int i = 0; i < 2; ++i) {  // The second follows at once.
            EXPECT_EQ(co_await final_verdict(here, "shop"),
                      "equal | shop 2 equal: us-east,eu-west,asia-pac");
        }
        EXPECT_GT(writes, 10U);
        load.cancel();
        globe.spawn(2, rot(globe.running(2)->store, "k"));
        co_await here.node.world.sleep_for(100ms);
        const std::string found = co_await final_verdict(here, "shop");
        EXPECT_SAYS(found, "differ | shop 1 equal: ");
        EXPECT_SAYS(found, "shop 1 differ: us-east,asia-pac versus eu-west; see the log of node");
        co_await here.node.world.sleep_for(15s);
        // Only an operator can tell which value of an active keyspace is right.
        EXPECT_SAYS(co_await final_verdict(here, "shop"),
                    mode == "active" ? "differ | " : "equal | ");

        globe.at(0s, [](ThreeNodes& its) { its.planet().node({3}).crash(); });
        co_await here.node.world.sleep_for(10ms);
        const std::string partly = co_await final_verdict(here, "shop");
        EXPECT_SAYS(partly, "not compared | shop 2 not compared: asia-pac: ");
    });
    globe.play();
}

TEST(Comparisons, OfAPrimaryKeyspace) {
    compare_in_mode("primary");
}
TEST(Comparisons, OfAnActiveKeyspace) {
    compare_in_mode("active");
}
TEST(Comparisons, OfAGlobalKeyspace) {
    compare_in_mode("global");
}

// The periodic comparison has its first turn only after 20 minutes (mixed seed 3912).
TEST(Comparisons, TheAlarmEndsByItselfAfterARepair) {
    Globe globe(1);
    globe.tell(1, [&](Globetrotter& here) -> Task<void> {
        EXPECT_EQ(co_await here.create(R"("name":"shop")"), "OK");
        co_await here.node.world.sleep_for(10s);
        EXPECT_EQ(co_await here.at(1, "SELECT shop,SET k good"), "OK");
        co_await here.node.world.sleep_for(1s);
        globe.spawn(2, rot(globe.running(2)->store, "k"));
        co_await here.node.world.sleep_for(100ms);
        EXPECT_SAYS(co_await final_verdict(here, "shop"), "differ | ");
        EXPECT_TRUE(here.node.replicator.anti_entropy().has_alarm());
        co_await here.node.world.sleep_for(30s);
        EXPECT_FALSE(here.node.replicator.anti_entropy().has_alarm());
    });
    globe.play();
}

TEST(Comparisons, TheAlarmOutlastsARestartOfTheNodeThatHasCompared) {
    Globe globe(1);
    globe.tell(3, [&](Globetrotter& here) -> Task<void> {
        EXPECT_EQ(
            co_await here.create(
                R"("name":"shop","mode":"active","regions":["us-east","eu-west","asia-pac"])"),
            "OK");
        co_await here.node.world.sleep_for(10s);
        EXPECT_EQ(co_await here.at(1, "SELECT shop,SET k good"), "OK");
        co_await here.node.world.sleep_for(2s);
        globe.spawn(2, rot(globe.running(2)->store, "k"));
        co_await here.node.world.sleep_for(100ms);
        EXPECT_SAYS(co_await final_verdict(here, "shop"), "differ | ");
        EXPECT_TRUE(globe.running(1)->replicator.anti_entropy().has_alarm());
        globe.at(0s, [](ThreeNodes& its) { its.planet().node({1}).crash(); });
        co_await here.node.world.sleep_for(1s);
        globe.at(0s, [](ThreeNodes& its) { its.planet().node({1}).start(); });
        co_await here.node.world.sleep_for(15s);
        EXPECT_SAYS(co_await here.get("/v1/cluster"), "Regions differ");
    });
    globe.play();
}

TEST(Comparisons, CoverChildrenAndNeverPassOverARegion) {
    Globe globe(1);
    globe.tell(3, [](Globetrotter& here) -> Task<void> {
        for (const char* members :
             {R"("name":"shop")",
              R"("name":"eu","parent":"shop","prefix":"eu:","allow":["us-east","eu-west"])",
              R"("name":"lone","regions":["eu-west"])"}) {
            EXPECT_EQ(co_await here.create(members), "OK");
        }
        co_await here.node.world.sleep_for(10s);
        EXPECT_EQ(co_await final_verdict(here, "lone"), "one region | lone 2 one region: eu-west");
        EXPECT_EQ(co_await here.call("POST", "/v1/regions/asia-pac/pause?keyspace=shop", ""), "OK");
        co_await here.node.world.sleep_for(2s);
        EXPECT_EQ(co_await final_verdict(here, "shop"),
                  "not compared | eu 2 equal: us-east,eu-west | shop 2 not compared: asia-pac: a "
                  "copy is paused, silent or not yet made");
    });
    globe.play();
}

TEST(Comparisons, AWrongClockBringsNoOldVerdict) {
    Globe globe(1);
    globe.tell(1, [&](Globetrotter& here) -> Task<void> {
        EXPECT_EQ(co_await here.create(R"("name":"shop")"), "OK");
        co_await here.node.world.sleep_for(10s);
        EXPECT_SAYS(co_await final_verdict(here, "shop", 1ULL << 52), "equal | ");
        globe.at(0s, [](ThreeNodes& its) { its.planet().node({3}).crash(); });
        co_await here.node.world.sleep_for(10ms);
        EXPECT_SAYS(co_await final_verdict(here, "shop", 1), "not compared | ");
    });
    globe.play();
}

TEST(Comparisons, BeginFewAtOnceAndDoNotOutliveASplit) {
    Globe globe(1);
    globe.tell(1, [](Globetrotter& here) -> Task<void> {
        const auto& counts = here.node.replicator.anti_entropy().counts();
        EXPECT_EQ(co_await here.call("POST", "/v1/keyspaces", R"({"name":"shop","partitions":8})"),
                  "OK");
        co_await here.node.world.sleep_for(10s);
        const auto since_us = (co_await ask_to_compare(here, {"shop"})).since_us;
        co_await here.node.world.sleep_for(15s);
        EXPECT_EQ(counts.equal, 4U);
        EXPECT_SAYS(co_await final_verdict(here, "shop", since_us), "equal | shop 8 equal");
        EXPECT_EQ(counts.equal, 8U);
        EXPECT_EQ(co_await here.try_set("partitions", "16", "shop"), "OK");
        while (here.state().find(*here.state().keyspace_named("shop"))->partitions < 16) {
            co_await here.node.world.sleep_for(1s);
        }
        co_await here.node.world.sleep_for(5s);
        EXPECT_SAYS(co_await final_verdict(here, "shop", since_us), "equal | shop 16 equal");
        EXPECT_EQ(counts.equal, 8U + 16U);
    });
    globe.play();
}

}  // namespace
}  // namespace distkv::scenario::test
