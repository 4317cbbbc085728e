// Event streams (decision 47) and delivery on whole nodes, story by story.
#include <gtest/gtest.h>

#include "scenario/failover/split_brain_test.h"
#include "scenario/nodes/talk_test.h"
#include "workloads/support/application.h"

namespace distkv::scenario::test {
namespace {

constexpr const char* kCountsEvents =
    "#!lua name=counts\nredis.register_function('count', function(n) return (n or 0) + 1 end)";

Task<void> add_keyspace(Talk& talk, std::string settings) {
    admin::HttpQuestion question{.method = "POST",
                                 .target = "/v1/keyspaces",
                                 .body = R"({"name":"own","partitions":1,)" + settings + "}",
                                 .is_json = true};
    const auto answer = co_await ask_http(talk.world, 1, std::move(question), 10s);
    EXPECT_EQ(answer.status / 100, 2) << answer.body;
    co_await talk.world.sleep_for(3s);
    EXPECT_EQ(co_await talk.say(0, "SELECT own"), "OK");
}

TEST(EventStreams, AreNotEvictedAndAFullKeyspaceSaysSo) {
    talk([](Talk& talk) -> Task<void> {
        co_await add_keyspace(talk, R"("maxmemory":"100kb","maxmemory-policy":"allkeys-lru")");
        const std::string data(10'000, 'd');
        co_await talk.say(0, "XADD plain * f " + data);
        int appended = 0;
        std::string said;
        do {
            said = co_await talk.say(0, fmt::format("EAPPEND s{} 0 a t {}", appended, data));
        } while (said == "1" && ++appended < 20);
        EXPECT_SAYS(said, "OOM");
        EXPECT_EQ(co_await talk.say(0, "EXISTS plain"), "0");
        EXPECT_EQ(co_await talk.say(0, "DBSIZE"), std::to_string(appended));
    });
}

TEST(EventStreams, ObeyRights) {
    talk([](Talk& talk) -> Task<void> {
        EXPECT_EQ(co_await talk.say(0, "EAPPEND a 0 first t 1"), "1");
        const TxnWords load{"FUNCTION", "LOAD", kCountsEvents};
        co_await talk.ask(0, load);
        EXPECT_SAYS(co_await talk.say(0, "ESAVE a count sha state"), "unknown command");
        co_await talk.say(0, "ACL SETUSER eve on >pw %R~a +@all, AUTH eve pw");
        EXPECT_SAYS(co_await talk.say(0, "ESTATE a count"), R"("state", "1")");
        for (const char* line : {"EAPPEND a ANY x t 1", "ESTATE b count", "EREAD b 1"}) {
            EXPECT_SAYS(co_await talk.say(0, line), "NOPERM");
        }
    });
}

TEST(EventStreams, TakePartInTransactionsAndWakeReaders) {
    talk([](Talk& talk) -> Task<void> {
        std::string woken;
        const auto wait = [&]() -> Task<void> {
            woken = co_await talk.say(1, "XREAD BLOCK 5000 STREAMS b 0");
        };
        world::Scope reader(talk.world.scheduler());
        reader.spawn("reader", wait());
        co_await talk.world.sleep_for(1s);
        EXPECT_EQ(co_await talk.say(0, "MULTI, EAPPEND a 0 x t 1, EAPPEND b 0 x t 1, EXEC"),
                  "[1, 1]");
        co_await reader.join();
        EXPECT_SAYS(woken, "1-0");
        EXPECT_SAYS(co_await talk.say(0, "MULTI, SET c 1, SET b 1, EXEC"), "event stream keeps");
        EXPECT_EQ(co_await talk.say(0, "MULTI, EXISTS c, DEL b, EAPPEND b 1 x t 1, EXEC"),
                  "[0, 1, 2]");
        co_await talk.say(0, "BEGIN, EAPPEND a 1 y t 1");
        EXPECT_SAYS(co_await talk.say(0, "EAPPEND b 1 y t 1"), "WRONGVERSION");
        EXPECT_EQ(co_await talk.say(0, "COMMIT, XLEN a"), "1");
    });
}

// Only the story's clients write.
void on_three_continents(const std::function<Task<void>(Talk&)>& story) {
    ThreeNodes planet(1, 300s, three_continents(), true);
    for (std::uint64_t other = kServers + 1; other <= 2 * kServers; ++other) {
        planet.at(5s, [other](ThreeNodes& its) { its.planet().node({other}).kill(); });
    }
    planet.act(20s, 2, [&](node::Running& running) -> Task<void> {
        Talk talk(planet, running.world);
        co_await story(talk);
    });
    planet.play();
}

TEST(EventStreams, AKeyspaceThatBecomesActiveRefusesThemAndKeepsThem) {
    on_three_continents([](Talk& talk) -> Task<void> {
        co_await add_keyspace(talk, R"("mode":"primary")");
        co_await talk.world.sleep_for(15s);
        const TxnWords load{"FUNCTION", "LOAD", kCountsEvents};
        co_await talk.ask(0, load);
        EXPECT_EQ(co_await talk.say(0, "EAPPEND s 0 a t 1"), "1");
        for (const std::string mode : {"active", "primary"}) {
            admin::HttpQuestion question{.method = "PUT",
                                         .target = "/v1/keyspaces/own/mode?forced=true",
                                         .body = R"({"mode":")" + mode + "\"}",
                                         .is_json = true};
            const auto answer = co_await ask_http(talk.world, 1, std::move(question), 10s);
            EXPECT_EQ(answer.status / 100, 2) << answer.body;
            co_await talk.world.sleep_for(20s);
            if (mode == "active") {
                EXPECT_SAYS(co_await talk.say(0, "EAPPEND s 1 b t 1"), "EAPPEND is not possible");
                EXPECT_SAYS(co_await talk.say(0, "ESTATE s count"), "ESTATE is not possible");
                EXPECT_SAYS(co_await talk.say(0, "XADD s * f v"), "event stream keeps");
                EXPECT_SAYS(co_await talk.say(0, "SET s 1"), "event stream keeps");
                EXPECT_EQ(co_await talk.say(0, "DEL s"), "1");
            }
        }
        EXPECT_SAYS(co_await talk.say(0, "EAPPEND s 0 b t 1"), "at version 1, not 0");
    });
}

// The new home gives the version of a lost event to another one. Only the rule `saga` would touch
// a lost element; orphans/search_test.cc tries all rules.
TEST(EventStreams, ALostEventIsAnOrphanThatWaitsForReview) {
    SplitBrain shop(directory::Acknowledge::kAsync, directory::OrphanRule::kSaga);
    const auto expect = [&shop](Duration when, std::uint64_t node, std::string line,
                                std::string answer) {
        shop.act(when, node, [=, &shop](Shopper here) -> Task<void> {
            Talk talk(shop, here.node.world);
            EXPECT_SAYS(co_await talk.say(node - 1, "SELECT shop, " + line), answer.c_str());
        });
    };
    expect(SplitBrain::kBefore, SplitBrain::kOldHome, "EAPPEND s 0 a opened 0", "1");
    expect(SplitBrain::kSplit, SplitBrain::kOldHome, "EAPPEND s 1 b paid 5", "2");
    expect(SplitBrain::kTakenOver, SplitBrain::kNewHome, "EAPPEND s 1 c closed 0", "2");
    shop.act(SplitBrain::kSettled, SplitBrain::kThird, [&](Shopper clerk) -> Task<void> {
        EXPECT_EQ(co_await clerk.orphans({"key", "state"}), "s open");
        Talk talk(shop, clerk.node.world);
        const std::string events = co_await talk.say(2, "SELECT shop, EREAD s 1");
        EXPECT_TRUE(events.contains("closed") && !events.contains("paid")) << events;
    });
    shop.play();
}

// Sends the commands until the last is answered. Returns that answer.
Task<std::string> insist(Talk& talk, std::size_t client, std::string lines) {
    for (;;) {
        const std::string said = co_await talk.say(client, lines);
        if (said.starts_with('"') || said.starts_with('[') || said == "(nil)") {
            co_return said;
        }
        co_await talk.world.sleep_for(200ms);
    }
}

// The home dies with requests in flight. The producer repeats each message, also one whose answer
// it has. The consumer takes its pending messages first, and acknowledges each with its effect.
TEST(Delivery, AnIdempotentXaddTakesEffectOnceAndInOrderThroughAFailover) {
    on_three_continents([](Talk& talk) -> Task<void> {
        constexpr int kMessages = 30;
        co_await ThreeNodes::protect(*talk.planet.running(2), directory::Acknowledge::kSemiSync);
        co_await talk.world.sleep_for(10s);
        EXPECT_EQ(co_await talk.say(1, "XGROUP CREATE a g 0 MKSTREAM"), "OK");
        const auto produce = [&]() -> Task<void> {
            std::vector<std::string> ids;
            for (int i = 0; i < 2 * kMessages; ++i) {
                const std::string line =
                    fmt::format("IDEMPOTENT m{0} XADD a * n {0}", i % kMessages);
                ids.push_back(co_await insist(talk, 1, line));
                EXPECT_EQ(ids.back(), ids[i % kMessages]);
            }
        };
        world::Scope producer(talk.world.scheduler());
        producer.spawn("producer", produce());
        talk.planet.at(3s, [](ThreeNodes& its) { its.planet().node({1}).kill(); });
        std::string all;
        for (int done = 0; done < kMessages;) {
            const std::string read = "XREADGROUP GROUP g c COUNT 1 STREAMS a ";
            co_await insist(talk, 2, read + ">");
            const auto parts = workloads::split(co_await insist(talk, 2, read + "0"), '"');
            if (parts.size() > 7) {  // [["a", [["id", ["n", "7"]]]]]
                co_await insist(talk, 2,
                                fmt::format("MULTI, RPUSH b {1}, XACK a g {0}, IDEMPOTENT {0} EXEC",
                                            parts[3], parts[7]));
                all += fmt::format("{}\"{}\"", done == 0 ? "" : ", ", done);
                ++done;
            }
        }
        co_await producer.join();
        EXPECT_EQ(co_await talk.say(2, "LRANGE b 0 -1"), "[" + all + "]");
        EXPECT_EQ(co_await talk.say(2, "XLEN a"), std::to_string(kMessages));
        EXPECT_EQ(talk.planet.running(1), nullptr);
    });
}

}  // namespace
}  // namespace distkv::scenario::test
