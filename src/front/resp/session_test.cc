#include "resp/session.h"

#include <gtest/gtest.h>

#include "resp/conversation_test.h"

namespace distkv::resp {
namespace {

// Sends a pipeline in which some requests are answered at once and others wait. Returns whether the
// replies come in the order of the requests.
bool replies_stand_in_order() {
    bool in_order = true;
    talk([&](Stage&, Client& client) -> Task<void> {
        Bytes pipeline;
        for (int i = 0; i < 300; ++i) {
            pipeline +=
                "SET a " + std::to_string(i) + "\r\nGET a\r\nECHO " + std::to_string(i) + "\r\n";
        }
        co_await client.send(pipeline);
        for (int i = 0; i < 300; ++i) {
            const std::string text = "\"" + std::to_string(i) + "\"";
            in_order = co_await client.reply() == "OK" && in_order;
            in_order = co_await client.reply() == text && in_order;
            in_order = co_await client.reply() == text && in_order;
        }
    });
    return in_order;
}

TEST(RespSession, RepliesStandInTheOrderOfTheRequests) {
    EXPECT_TRUE(replies_stand_in_order());
}

#if DISTKV_MUTANTS
TEST(RespSession, RepliesOutOfOrderAreNoticed) {
    const base::PlantedBug bug("resp_replies_out_of_order");
    EXPECT_FALSE(replies_stand_in_order());
}
#endif

TEST(RespSession, ReadsOfAPipelineWaitForNobody) {
    talk([](Stage& stage, Client& client) -> Task<void> {
        stage.cluster.round = 10s;
        const auto begin = stage.world.mono_now();
        Bytes pipeline;
        for (int i = 0; i < 1000; ++i) {
            pipeline += "GET a\r\n";
        }
        co_await client.send(pipeline);
        for (int i = 0; i < 1000; ++i) {
            EXPECT_EQ(co_await client.reply(), "(nil)");
        }
        EXPECT_LT(stage.world.mono_now() - begin, 10s);
        EXPECT_EQ(stage.cluster.requests, 0U);
        EXPECT_EQ(stage.service.counters().answered_at_once, 1000U);
    });
}

TEST(RespSession, WritesOfAPipelineFlyTogether) {
    talk([](Stage& stage, Client& client) -> Task<void> {
        co_await client.send(
            "SET a 1\r\nINCR a\r\nSET b x\r\nINCR b\r\nGET a\r\nDEL a b\r\nGET a\r\n");
        EXPECT_EQ(co_await client.reply(), "OK");
        EXPECT_EQ(co_await client.reply(), "2");
        EXPECT_EQ(co_await client.reply(), "OK");
        EXPECT_EQ(co_await client.reply(), "(error) ERR value is not an integer or out of range");
        EXPECT_EQ(co_await client.reply(), "\"2\"");
        EXPECT_EQ(co_await client.reply(), "2");
        EXPECT_EQ(co_await client.reply(), "(nil)");
        // The DEL of several keys is a request of its own. The last GET is answered at once.
        EXPECT_EQ(stage.cluster.requests, 2U);
    });
}

TEST(RespSession, ReadsOfAPipelineDoNotWaitForWritesElsewhere) {
    talk([](Stage& stage, Client& client) -> Task<void> {
        co_await client.send(
            "SET a 1\r\nGET b\r\nGET {a}b\r\nSTRLEN c\r\nSET b 2\r\nGET d\r\nGET a\r\n");
        for (const char* const reply : {"OK", "(nil)", "(nil)", "0", "OK", "(nil)", "\"1\""}) {
            EXPECT_EQ(co_await client.reply(), reply);
        }
        EXPECT_EQ(stage.service.counters().answered_at_once, 2U) << "of b and d";
        EXPECT_EQ(stage.cluster.requests, 1U);
    });
}

TEST(RespSession, WhatIsTooMuchTogetherIsDoneOneByOne) {
    talk([](Stage& stage, Client& client) -> Task<void> {
        stage.cluster.together_max = 1;
        co_await client.send("SET a 1\r\nINCR a\r\nGET a\r\n");
        EXPECT_EQ(co_await client.reply(), "OK");
        EXPECT_EQ(co_await client.reply(), "2");
        EXPECT_EQ(co_await client.reply(), "\"2\"");
    });
}

TEST(RespSession, APipelineTakesAllThatHasArrived) {
    talk([](Stage& stage, Client& client) -> Task<void> {
        stage.cluster.round = 1s;
        co_await client.send("SET a 1\r\n");
        co_await stage.world.sleep_for(500ms);
        for (int i = 0; i < 7; ++i) {
            co_await client.send("SET a " + std::string(8000, 'v') + "\r\n");
        }
        for (int i = 0; i < 8; ++i) {
            EXPECT_EQ(co_await client.reply(), "OK");
        }
        EXPECT_EQ(stage.cluster.requests, 2U);
    });
}

TEST(RespSession, ALaterRoundOfAPipelineNeedsTheRightsOfTheFirst) {
    talk([](Stage& stage, Client& admin) -> Task<void> {
        EXPECT_EQ(co_await admin.ask("ACL SETUSER app on nopass ~* +@all"), "OK");
        Client app = co_await stage.connect();
        EXPECT_EQ(co_await app.ask("AUTH app any"), "OK");
        stage.cluster.together_max = 1;
        stage.cluster.round = 10s;
        co_await app.send("SET a 1\r\nSET a 2\r\n");
        co_await stage.world.sleep_for(1s);
        stage.cluster.round = 1ms;
        EXPECT_EQ(co_await admin.ask("ACL SETUSER app -set"), "OK");
        EXPECT_TRUE((co_await app.reply()).contains("rights have changed"));
        EXPECT_EQ(co_await admin.ask("GET a"), "(nil)");
    });
}

TEST(RespSession, BytesMayComeInPieces) {
    talk([](Stage& stage, Client& client) -> Task<void> {
        for (const char each : std::string("*3\r\n$3\r\nSET\r\n$1\r\na\r\n$2\r\n\r\n\r\n")) {
            co_await client.send(Bytes(1, each));
            co_await stage.world.sleep_for(1ms);
        }
        EXPECT_EQ(co_await client.reply(), "OK");
        EXPECT_EQ(co_await client.ask("GET a"), "\"\r\n\"");
    });
}

TEST(RespSession, ALargeValueGoesBothWays) {
    talk([](Stage&, Client& client) -> Task<void> {
        const std::string value(base::limits::kValueBytesMax, 'v');
        const std::string head = "*3\r\n$3\r\nSET\r\n$1\r\na\r\n$";
        co_await client.send(head + std::to_string(value.size()) + "\r\n" + value + "\r\n");
        EXPECT_EQ(co_await client.reply(), "OK");
        EXPECT_EQ((co_await client.ask("GET a")).size(), value.size() + 2);
        co_await client.send(head + std::to_string(value.size() + 1) + "\r\n" + value + "v\r\n");
        EXPECT_EQ(co_await client.reply(),
                  "(error) ERR string exceeds maximum allowed size (proto-max-bulk-len)");
        EXPECT_EQ(co_await client.ask("STRLEN a"), std::to_string(value.size()));
    });
}

// The client still gets the replies to its earlier requests.
TEST(RespSession, WhoDoesNotSpeakRespIsSentAway) {
    const std::vector<std::pair<std::string, std::string>> kTable = {
        {"PING\r\n*x\r\n",
         "+PONG\r\n-ERR Protocol error: invalid multibulk length, not an integer\r\n"},
        {"PING\r\nQUIT\r\nPING\r\n", "+PONG\r\n+OK\r\n"},
        {"PING\r\nPOST / HTTP/1.1\r\nSET a 1\r\n", "+PONG\r\n"},
        {"Host: here\r\nSET a 1\r\n", ""},
        {"GET \"a\r\n", "-ERR Protocol error: unbalanced quotes in request\r\n"},
    };
    for (const auto& [sent, answered] : kTable) {
        talk([&](Stage& stage, Client& client) -> Task<void> {
            co_await client.send(sent);
            EXPECT_EQ(co_await client.rest(), answered) << sent;
            Client other = co_await stage.connect();
            co_await speak(other, {{"EXISTS a", "0"}});
        });
    }
}

TEST(RespSession, ACommandTakesSoManyKeys) {
    talk([](Stage&, Client& client) -> Task<void> {
        constexpr std::size_t kKeys = base::limits::kCommandElementsMax + 1;
        Bytes request = "*" + std::to_string(1 + kKeys) + "\r\n$3\r\nDEL\r\n";
        for (std::size_t i = 0; i < kKeys; ++i) {
            request += "$1\r\na\r\n";
        }
        co_await client.send(request);
        EXPECT_EQ(co_await client.reply(), "(error) ERR too many keys in one command");
        co_await speak(client, {{"PING", "PONG"}});
    });
}

// A client that sends and does not read is blocked. It holds only one reply's worth of memory.
TEST(RespSession, WhoDoesNotReadIsNotListenedTo) {
    talk([](Stage& stage, Client& client) -> Task<void> {
        co_await speak(client, {{"SETRANGE a 99999 x", "100000"}});
        Bytes pipeline;
        for (int i = 0; i < 2000; ++i) {
            pipeline += "GET a\r\n";
        }
        co_await client.send(pipeline);
        co_await stage.world.sleep_for(10s);
        const std::uint64_t done = stage.service.counters().commands;
        EXPECT_LT(done, 1000U);
        co_await stage.world.sleep_for(10s);
        EXPECT_EQ(stage.service.counters().commands, done);
        for (int i = 0; i < 2000; ++i) {
            EXPECT_EQ((co_await client.reply()).size(), 100'002U);
        }
    });
}

// ---- the server

TEST(RespServer, ConnectionsAreBounded) {
    play(
        [](Stage& stage) -> Task<void> {
            Client one = co_await stage.connect();
            Client two = co_await stage.connect();
            co_await speak(one, {{"PING", "PONG"}});
            co_await speak(two, {{"PING", "PONG"}});
            Client three = co_await stage.connect();
            EXPECT_EQ(co_await three.rest(), "-ERR max number of clients reached\r\n");
            two.hang_up();
            co_await stage.world.sleep_for(1s);
            EXPECT_EQ(stage.server.connections(), 1U);
            Client four = co_await stage.connect();
            co_await speak(four, {{"CLIENT ID", "3"}});
            EXPECT_EQ(stage.service.counters().connections_refused, 1U);
        },
        {.connections_max = 2});
}

TEST(RespServer, WhatIsUnderWayIsAnsweredWhenItStops) {
    talk([](Stage& stage, Client& idle) -> Task<void> {
        stage.cluster.round = 2s;
        Client busy = co_await stage.connect();
        co_await speak(idle, {{"PING", "PONG"}});
        co_await busy.send("SET a 1\r\n");
        co_await stage.world.sleep_for(1s);
        world::Scope scope(stage.world.scheduler());
        scope.spawn("stop", stage.server.stop());
        EXPECT_EQ(co_await idle.rest(), "");
        EXPECT_EQ(co_await busy.rest(), "+OK\r\n");
        busy.hang_up();
        co_await scope.join();
        EXPECT_EQ(stage.server.connections(), 0U);
        EXPECT_FALSE((co_await stage.world.streams().connect("node-1:6379")).has_value());
    });
}

TEST(RespServer, DoesNotWaitForEverWhenItStops) {
    play(
        [](Stage& stage) -> Task<void> {
            stage.cluster.round = 1000s;
            Client client = co_await stage.connect();
            co_await client.send("SET a 1\r\n");
            co_await stage.world.sleep_for(1s);
            const auto begin = stage.world.mono_now();
            co_await stage.server.stop();
            EXPECT_LT(stage.world.mono_now() - begin, 4s);
            EXPECT_EQ(co_await client.rest(), "");
        },
        {.shutdown_grace = 3s});
}

// "foo" is in slot 12182, "bar" in 5061; this node is the first of two.
TEST(RespSession, WhoChoosesNodesHearsWhoLeads) {
    const auto lead_apart = [](Stage& stage) {
        std::swap(stage.cluster.served[1].members[0], stage.cluster.served[1].members[1]);
    };
    play(
        [&](Stage& stage) -> Task<void> {
            lead_apart(stage);
            Client client = co_await stage.connect();
            co_await speak(client, {{"SET bar 1", "OK"},
                                    {"SET foo 1", "(error) MOVED 12182 10.0.0.2:7001"},
                                    {"GET foo", "(error) MOVED 12182 10.0.0.2:7001"},
                                    {"MGET foo bar", "[(nil), \"1\"]"},
                                    {"MULTI", "OK"},
                                    {"SET foo 1", "(error) MOVED 12182 10.0.0.2:7001"},
                                    {"EXEC",
                                     "(error) EXECABORT Transaction discarded because of "
                                     "previous errors."}});
            co_await client.send("SET bar 2\r\nSET foo 2\r\nINCR bar\r\n");
            EXPECT_EQ(co_await client.reply(), "OK");
            EXPECT_EQ(co_await client.reply(), "(error) MOVED 12182 10.0.0.2:7001");
            EXPECT_EQ(co_await client.reply(), "3");
        },
        {}, Clients::kClusterAware);
    play([&](Stage& stage) -> Task<void> {
        lead_apart(stage);
        Client client = co_await stage.connect();
        co_await speak(client, {{"SET foo 1", "OK"}, {"GET foo", "\"1\""}});
    });
}

// Another node leads "foo". A cluster client that asks a replica is not redirected.
TEST(RespSession, AfterReadonlyAnyReplicaAnswers) {
    play(
        [](Stage& stage) -> Task<void> {
            std::swap(stage.cluster.served[1].members[0], stage.cluster.served[1].members[1]);
            stage.cluster.replicas_lag = true;
            Client client = co_await stage.connect();
            for (const bool at_once : {true, false}) {
                stage.cluster.answers_at_once = at_once;
                co_await speak(client, {{"SET bar 1", "OK"},
                                        {"READONLY", "OK"},
                                        {"GET bar", "(nil)"},
                                        {"GET foo", "(nil)"},
                                        {"MGET foo bar", "[(nil), (nil)]"},
                                        {"APPEND bar 2", "2"},
                                        {"SET foo 1", "(error) MOVED 12182 10.0.0.2:7001"},
                                        {"READWRITE", "OK"},
                                        {"GET bar", "\"12\""},
                                        {"READONLY", "OK"},
                                        {"RESET", "RESET"},
                                        {"GET bar", "\"12\""}});
            }
            co_await client.send("READONLY\r\nGET bar\r\nGET bar\r\nINCR bar\r\n");
            EXPECT_EQ(co_await client.reply(), "OK");
            EXPECT_EQ(co_await client.reply(), "\"12\"") << "it goes with the write behind it";
            EXPECT_EQ(co_await client.reply(), "\"12\"");
            EXPECT_EQ(co_await client.reply(), "13");
        },
        {}, Clients::kClusterAware);
}

TEST(RespSession, WhoIsSilentForTooLongIsSentAway) {
    play(
        [](Stage& stage) -> Task<void> {
            Client speaks = co_await stage.connect();
            Client stalls = co_await stage.connect();
            Client silent = co_await stage.connect();
            co_await stalls.send("SET a");
            for (int i = 0; i < 20; ++i) {
                EXPECT_EQ(co_await speaks.ask("PING"), "PONG");
                co_await stage.world.sleep_for(1s);
            }
            EXPECT_EQ(co_await stalls.reply(), "(error) closed");
            EXPECT_EQ(co_await silent.reply(), "(error) closed");
            EXPECT_EQ(co_await speaks.ask("PING"), "PONG");
            EXPECT_EQ(stage.service.counters().connections_silent, 2U);
        },
        {.silence_max = 8s});
}

}  // namespace
}  // namespace distkv::resp
