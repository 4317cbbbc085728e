// Channels, keyspace notifications and tracking, as clients see them.
#include <gtest/gtest.h>

#include "resp/conversation_test.h"

namespace distkv::resp {
namespace {

using Two = std::function<Task<void>(Stage& stage, Client& listener, Client& writer)>;

void with_two_clients(const Two& story) {
    talk([&](Stage& stage, Client& listener) -> Task<void> {
        Client writer = co_await stage.connect();
        co_await story(stage, listener, writer);
    });
}

// Waits until all pushes are delivered, and returns them.
Task<std::string> pushed(Stage& stage, Client& client) {
    co_await stage.world.sleep_for(100ms);
    co_await client.send("PING end\r\n");
    std::string all;
    for (std::string one; !(one = co_await client.reply()).contains("\"end\"");) {
        all += one.substr(one.find('['));
    }
    co_return all;
}

Task<void> track(Client& client, std::string options) {
    static_cast<void>(co_await client.ask("HELLO 3"));
    EXPECT_EQ(co_await client.ask("CLIENT TRACKING ON " + options), "OK");
}

TEST(Channels, DeliverByNameAndPatternAcrossDatabases) {
    with_two_clients([](Stage& stage, Client& listener, Client& writer) -> Task<void> {
        co_await speak(listener, {{"SUBSCRIBE news", R"(["subscribe", "news", 1])"},
                                  {"PSUBSCRIBE n*", R"(["psubscribe", "n*", 2])"},
                                  {"SSUBSCRIBE news", R"(["ssubscribe", "news", 1])"},
                                  {"PING", R"(["pong", ""])"}});
        EXPECT_TRUE((co_await listener.ask("GET a")).contains("Can't execute 'get'"));
        co_await speak(writer, {{"PUBLISH news one", "2"},
                                {"PUBLISH other no", "0"},
                                {"PUBSUB CHANNELS", R"(["news"])"},
                                {"PUBSUB NUMSUB news x", R"(["news", 1, "x", 0])"},
                                {"PUBSUB NUMPAT", "1"}});
        EXPECT_EQ(co_await pushed(stage, listener),
                  R"(["message", "news", "one"]["pmessage", "n*", "news", "one"])");
        co_await speak(writer, {{"SELECT 1", "OK"}, {"SPUBLISH news two", "1"}});
        EXPECT_EQ(co_await pushed(stage, listener), R"(["smessage", "news", "two"])");
        co_await speak(listener, {{"UNSUBSCRIBE", R"(["unsubscribe", "news", 1])"},
                                  {"UNSUBSCRIBE", R"(["unsubscribe", (nil), 1])"},
                                  {"RESET", "RESET"},
                                  {"GET a", "(nil)"}});
        co_await speak(writer, {{"PUBLISH news three", "0"}});
    });
}

TEST(Channels, AMessageOfATransactionIsSentOnlyIfThatHappens) {
    with_two_clients([](Stage& stage, Client& listener, Client& writer) -> Task<void> {
        static_cast<void>(co_await listener.ask("SUBSCRIBE c"));
        co_await speak(writer, {{"WATCH k", "OK"},
                                {"SET k 1", "OK"},
                                {"MULTI", "OK"},
                                {"PUBLISH c no", "QUEUED"},
                                {"EXEC", "(nil)"},
                                {"MULTI", "OK"},
                                {"PUBLISH c yes", "QUEUED"},
                                {"SET k 2", "QUEUED"},
                                {"EXEC", "[1, OK]"}});
        EXPECT_EQ(co_await pushed(stage, listener), R"(["message", "c", "yes"])");
    });
}

TEST(Channels, AScriptCountsTheSubscribers) {
    with_two_clients([](Stage& stage, Client& listener, Client& writer) -> Task<void> {
        for (const char* const line : {"SUBSCRIBE news", "PSUBSCRIBE n*", "SSUBSCRIBE news"}) {
            static_cast<void>(co_await listener.ask(line));
        }
        co_await speak(
            writer, {{R"lua(EVAL "return redis.call('publish', 'ne' .. 'ws', 1)" 0)lua", "2"},
                     {R"lua(EVAL "return redis.call('publish', 'other', 1)" 0)lua", "0"},
                     {R"lua(EVAL "return redis.call(unpack(ARGV))" 0 SPUBLISH news 1)lua", "1"}});
        co_await speak(
            writer, {{R"lua(EVAL "return redis.call('pubsub', 'numsub', 'news', 'n*')" 0)lua",
                      R"(["news", 1, "n*", 0])"},
                     {R"lua(EVAL "return redis.call(unpack(ARGV))" 0 PUBSUB SHARDNUMSUB news)lua",
                      R"(["news", 1])"}});
        Client crowd = co_await stage.connect();
        for (int n = 0; n < 1000; ++n) {
            static_cast<void>(co_await crowd.ask("SUBSCRIBE a" + std::to_string(n)));
        }
        co_await speak(writer,
                       {{R"lua(EVAL "return redis.call('publish', ARGV[1], 1)" 0 news)lua", "2"}});
    });
}

TEST(Channels, ASubscriberThatMayHaveMissedSomethingIsSentAway) {
    with_two_clients([](Stage& stage, Client& listener, Client& writer) -> Task<void> {
        static_cast<void>(co_await listener.ask("SUBSCRIBE c"));
        stage.cluster.forgotten = stage.cluster.now().ahead_by(1s);
        static_cast<void>(co_await writer.ask("PUBLISH c lost"));
        EXPECT_EQ(co_await listener.reply(), "(error) closed");
    });
}

TEST(Channels, ASubscriberOfANodeThatHearsNothingIsSentAway) {
    with_two_clients([](Stage& stage, Client& listener, Client& writer) -> Task<void> {
        static_cast<void>(co_await listener.ask("SUBSCRIBE c"));
        static_cast<void>(co_await writer.ask("PUBLISH other wakes"));
        stage.cluster.fails = {Errc::kRetry, "cut off"};
        co_await stage.world.sleep_for(10s);
        EXPECT_EQ(co_await listener.ask("PING"), R"(["pong", ""])");
        co_await stage.world.sleep_for(6s);
        EXPECT_EQ(co_await listener.reply(), "(error) closed");
    });
}

TEST(Channels, ASubscriberThatDoesNotReadIsSentAway) {
    with_two_clients([](Stage& stage, Client& listener, Client& writer) -> Task<void> {
        static_cast<void>(co_await listener.ask("SUBSCRIBE c"));
        const std::string publish =
            "*3\r\n$7\r\nPUBLISH\r\n$1\r\nc\r\n$8000000\r\n" + std::string(8'000'000, 'm') + "\r\n";
        std::string receivers;
        for (int i = 0; i < 10; ++i) {
            co_await writer.send(publish);
            receivers += co_await writer.reply();
            co_await stage.world.sleep_for(100ms);
        }
        EXPECT_TRUE(receivers.starts_with("1111") && receivers.ends_with("0")) << receivers;
    });
}

TEST(Tracking, TellsOnceOfEachKeyThatWasRead) {
    with_two_clients([](Stage& stage, Client& reader, Client& writer) -> Task<void> {
        co_await track(reader, "");
        co_await speak(reader, {{"MGET a b", "[(nil), (nil)]"}, {"SET c 1", "OK"}});
        co_await speak(writer, {{"SET a 1", "OK"}, {"SET a 2", "OK"}, {"SET c 2", "OK"}});
        EXPECT_EQ(co_await pushed(stage, reader), R"(["invalidate", ["a"]])");
        stage.cluster.forgotten = stage.cluster.now().ahead_by(1s);
        co_await speak(writer, {{"SET z 1", "OK"}});
        EXPECT_TRUE((co_await pushed(stage, reader)).starts_with(R"(["invalidate", (nil)])"));
    });
}

// In the opposite order, the client would cache the old value for ever.
TEST(Tracking, APushFollowsTheReplyThatItOutdates) {
    with_two_clients([](Stage& stage, Client& reader, Client& writer) -> Task<void> {
        co_await track(reader, "");
        std::string pipeline = "GET a\r\n";
        for (int i = 0; i < 20; ++i) {
            pipeline += "DBSIZE\r\n";
        }
        co_await reader.send(pipeline);
        co_await stage.world.sleep_for(5ms);
        co_await speak(writer, {{"SET a 1", "OK"}});
        EXPECT_EQ(co_await reader.reply(), "(nil)");
        int pushes = 0;
        for (int i = 0; i < 21; ++i) {
            pushes += (co_await reader.reply()).contains("invalidate") ? 1 : 0;
        }
        EXPECT_EQ(pushes, 1);
    });
}

TEST(Tracking, ThePushOfAnOwnWriteComesWithItsReply) {
    with_two_clients([](Stage& stage, Client& client, Client&) -> Task<void> {
        co_await track(client, "");
        co_await speak(client, {{"GET a", "(nil)"}, {"SET a 1", "OK"}});
        const auto replied_at = stage.world.mono_now();
        EXPECT_TRUE((co_await client.reply()).ends_with(R"(["invalidate", ["a"]])"));
        EXPECT_EQ(stage.world.mono_now(), replied_at);
        EXPECT_EQ(co_await pushed(stage, client), "");
    });
}

// Returns what a client reads after an invalidation, while the nearest replica lags.
std::string read_after_an_invalidation() {
    std::string value;
    with_two_clients([&](Stage& stage, Client& reader, Client& writer) -> Task<void> {
        co_await track(reader, "");
        co_await speak(reader, {{"CONSISTENCY eventual", "OK"}, {"GET a", "(nil)"}});
        stage.cluster.replicas_lag = true;
        co_await speak(writer, {{"SET a 1", "OK"}});
        EXPECT_EQ(co_await pushed(stage, reader), R"(["invalidate", ["a"]])");
        value = co_await reader.ask("GET a");
    });
    return value;
}

// If it read the old value, no further push would invalidate it.
TEST(Tracking, AReadShowsTheChangesThatWereHeard) {
    EXPECT_EQ(read_after_an_invalidation(), R"("1")");
}

#if DISTKV_MUTANTS
TEST(TrackingMutants, AReadIsOlderThanTheChangesThatWereHeard) {
    const base::PlantedBug bug("resp_tracks_stale_reads");
    EXPECT_EQ(read_after_an_invalidation(), "(nil)");
}
#endif

TEST(Tracking, OptsInForOneCommandOrTransaction) {
    with_two_clients([](Stage& stage, Client& reader, Client& writer) -> Task<void> {
        co_await track(reader, "OPTIN");
        co_await speak(reader, {{"CLIENT CACHING YES", "OK"},
                                {"GET {k}a", "(nil)"},
                                {"GET {k}b", "(nil)"},
                                {"CLIENT CACHING YES", "OK"},
                                {"MULTI", "OK"},
                                {"GET {k}c", "QUEUED"},
                                {"EXEC", "[(nil)]"},
                                {"GET {k}d", "(nil)"}});
        co_await speak(writer, {{"MSET {k}a 1 {k}b 1 {k}c 1 {k}d 1", "OK"}});
        EXPECT_EQ(co_await pushed(stage, reader),
                  R"(["invalidate", ["{k}a"]]["invalidate", ["{k}c"]])");
    });
}

TEST(Tracking, BroadcastsPrefixesButNotOwnWrites) {
    with_two_clients([](Stage& stage, Client& reader, Client& writer) -> Task<void> {
        co_await track(reader, "BCAST PREFIX user: NOLOOP");
        co_await speak(reader, {{"SET user:1 own", "OK"}});
        co_await speak(writer, {{"SET user:2 1", "OK"}, {"SET cart:2 1", "OK"}});
        EXPECT_EQ(co_await pushed(stage, reader), R"(["invalidate", ["user:2"]])");
    });
}

TEST(Tracking, BroadcastsTheKeysOfAPrefixTogether) {
    with_two_clients([](Stage& stage, Client& reader, Client& writer) -> Task<void> {
        co_await track(reader, "BCAST PREFIX b PREFIX a");
        co_await speak(writer, {{"MSET b2{k} 1 a1{k} 1 c{k} 1 b1{k} 1 b2{k} 2", "OK"}});
        EXPECT_EQ(co_await pushed(stage, reader),
                  R"(["invalidate", ["a1{k}"]]["invalidate", ["b1{k}", "b2{k}"]])");
    });
}

TEST(Tracking, IsRedirectedToASubscriberInResp2) {
    with_two_clients([](Stage& stage, Client& listener, Client& reader) -> Task<void> {
        const std::string id = co_await listener.ask("CLIENT ID");
        static_cast<void>(co_await listener.ask("SUBSCRIBE __redis__:invalidate"));
        co_await speak(reader, {{"CLIENT TRACKING ON REDIRECT " + id, "OK"},
                                {"CLIENT GETREDIR", id},
                                {"GET a", "(nil)"},
                                {"SET a 1", "OK"}});
        EXPECT_EQ(co_await pushed(stage, listener),
                  R"(["message", "__redis__:invalidate", ["a"]])");
    });
}

}  // namespace
}  // namespace distkv::resp
