// Tests streams in simulated time, which the comparison with Redis cannot do.
#include <gtest/gtest.h>

#include "gateway/conversation_test.h"

namespace distkv::gateway {
namespace {

using world::Task;
using namespace std::chrono_literals;

// Group g of stream s has delivered 1-0, 2-0 and so on to ann.
Task<Client> with_pending(Stage& stage, int entries) {
    Client client = co_await stage.connect();
    EXPECT_EQ(co_await client.ask("XGROUP CREATE s g 0 MKSTREAM"), "OK");
    for (int n = 1; n <= entries; ++n) {
        static_cast<void>(co_await client.ask("XADD s " + std::to_string(n) + " f v"));
    }
    static_cast<void>(co_await client.ask("XREADGROUP GROUP g ann STREAMS s >"));
    co_return client;
}

Task<wire::RespValue> value_of(Client& client, std::string line) {
    co_await client.send(line + "\r\n");
    co_return co_await client.value();
}

// Rounds to whole seconds, because each command takes a moment.
Task<std::int64_t> idle_seconds_of_first(Client& client) {
    const wire::RespValue pending = co_await value_of(client, "XPENDING s g - + 1");
    co_return pending.items.at(0).items.at(2).integer / 1000;
}

TEST(Streams, EntriesAreIdleSinceTheirLastDelivery) {
    play([](Stage& stage) -> Task<void> {
        Client client = co_await with_pending(stage, 2);
        co_await stage.world.sleep_for(10s);
        EXPECT_EQ(co_await idle_seconds_of_first(client), 10);
        co_await speak(client, {{"XPENDING s g IDLE 11000 - + 9", "[]"},
                                {"XCLAIM s g bob 11000 1 2 JUSTID", "[]"},
                                {"XCLAIM s g bob 10000 1 JUSTID", R"(["1-0"])"},
                                {"XCLAIM s g eve 10000 1 JUSTID", "[]"}});
        co_await stage.world.sleep_for(3s);
        EXPECT_EQ(co_await idle_seconds_of_first(client), 3);
        const wire::RespValue consumers = co_await value_of(client, "XINFO CONSUMERS s g");
        EXPECT_EQ(consumers.items.size(), 2U);
        EXPECT_EQ(consumers.items.at(0).items.at(5).integer / 1000, 13);
        EXPECT_EQ(consumers.items.at(1).items.at(5).integer / 1000, 3);
        static_cast<void>(co_await client.ask("XREADGROUP GROUP g bob STREAMS s 0"));
        EXPECT_EQ(co_await idle_seconds_of_first(client), 0);
    });
}

TEST(Streams, AutoclaimGoesOnFromItsCursor) {
    play([](Stage& stage) -> Task<void> {
        Client client = co_await with_pending(stage, 25);
        co_await speak(client, {{"XAUTOCLAIM s g bob 5000 - COUNT 1", R"(["11-0", [], []])"},
                                {"XAUTOCLAIM s g bob 5000 11 COUNT 1", R"(["21-0", [], []])"},
                                {"XAUTOCLAIM s g bob 5000 21 COUNT 1", R"(["0-0", [], []])"}});
        co_await stage.world.sleep_for(5s);
        co_await speak(
            client, {{"XAUTOCLAIM s g bob 5000 - COUNT 2 JUSTID", R"(["3-0", ["1-0", "2-0"], []])"},
                     {"XAUTOCLAIM s g eve 5000 - COUNT 1", R"(["4-0", [["3-0", ["f", "v"]]], []])"},
                     {"XAUTOCLAIM s g eve 5000 (24 JUSTID", R"(["0-0", ["25-0"], []])"},
                     {"XPENDING s g",
                      R"([25, "1-0", "25-0", [["ann", "21"], ["bob", "2"], ["eve", "2"]]])"}});
    });
}

TEST(Streams, DeletedEntriesArePendingUntilSomebodyClaimsThem) {
    play([](Stage& stage) -> Task<void> {
        Client client = co_await with_pending(stage, 4);
        co_await speak(client, {{"XDEL s 1 3", "2"}, {"XTRIM s MAXLEN 1", "1"}});
        co_await stage.world.sleep_for(5s);
        co_await speak(
            client, {{"XREADGROUP GROUP g ann COUNT 1 STREAMS s 0", R"([["s", [["1-0", (nil)]]]])"},
                     {"XCLAIM s g bob 60000 2", "[]"},
                     {"XAUTOCLAIM s g bob 60000 -", R"(["0-0", [], ["1-0", "3-0"]])"},
                     {"XPENDING s g", R"([1, "4-0", "4-0", [["ann", "1"]]])"}});
    });
}

TEST(Streams, RoughTrimmingComesCloseToItsGoal) {
    expect_dialogue(
        {{"EVAL \"for i = 1, 5005 do redis.call('xadd', 's', i, 'f', 'v') end\" 1 s", "(nil)"},
         {"XTRIM s MAXLEN ~ 100 LIMIT 200", "200"},
         {"XTRIM s MAXLEN ~ 100", "4700"},
         {"XLEN s", "105"}});
}

TEST(Streams, HelpNamesTheSubcommands) {
    play([](Stage& stage) -> Task<void> {
        Client client = co_await stage.connect();
        EXPECT_TRUE((co_await client.ask("XGROUP HELP")).contains("XGROUP CREATECONSUMER"));
        EXPECT_TRUE((co_await client.ask("xinfo help")).starts_with("[XINFO CONSUMERS"));
    });
}

}  // namespace
}  // namespace distkv::gateway
