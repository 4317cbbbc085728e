// Tests the server's commands where a comparison with Redis cannot.
#include <gtest/gtest.h>

#include "resp/conversation_test.h"

namespace distkv::resp {
namespace {

Task<void> expect_in(Client& client, std::string line, std::string part) {
    const std::string reply = co_await client.ask(line);
    EXPECT_TRUE(reply.contains(part)) << line << " answers " << reply;
}

TEST(ServerCommands, FlushallSparesKeyspacesThatPeopleNamed) {
    expect_dialogue({{"SET a 1", "OK"},
                     {"SELECT 1", "OK"},
                     {"SET b 1", "OK"},
                     {"SELECT other", "OK"},
                     {"SET c 1", "OK"},
                     {"FLUSHALL", "OK"},
                     {"RANDOMKEY", "\"c\""},
                     {"SELECT 1", "OK"},
                     {"DBSIZE", "0"},
                     {"SELECT 0", "OK"},
                     {"RANDOMKEY", "(nil)"}});
}

TEST(ServerCommands, ConfigSetChecksAllBeforeItChangesAnything) {
    talk([](Stage& stage, Client& client) -> Task<void> {
        co_await expect_in(client, "CONFIG SET maxmemory 1mb timeout 5", "limits.idle_seconds");
        co_await expect_in(client, "CONFIG SET maxmemory 1mb hz 5", "distkv keyspace set");
        co_await expect_in(client, "INFO memory", "\nmaxmemory:0\r");
        co_await speak(client,
                       {{"CONFIG SET save \"\" maxmemory 1536 notify-keyspace-events nEA", "OK"}});
        EXPECT_EQ(stage.cluster.settings().texts.at("notify-keyspace-events"), "AnE");
        co_await expect_in(client, "INFO memory", "maxmemory_human:1.50K");
        co_await speak(client,
                       {{"SELECT 1", "OK"}, {"CONFIG GET maxmemory", "[\"maxmemory\", \"0\"]"}});
    });
}

TEST(ServerCommands, SettingsOfEncodingsHaveNoEffect) {
    talk([](Stage&, Client& client) -> Task<void> {
        co_await speak(client, {{"CONFIG SET list-max-listpack-size -3", "OK"}});
        co_await expect_in(client, "CONFIG GET list-max-listpack-size", "\"-2\"");
        co_await expect_in(client, "CONFIG SET list-max-listpack-size x", "into an integer");
    });
}

TEST(ServerCommands, WaitaofVouchesOnlyForALog) {
    talk([](Stage&, Client& client) -> Task<void> {
        const std::string others = co_await client.ask("WAIT 0 0");
        co_await speak(client, {{"WAITAOF 1 0 0", "[1, " + others + "]"},
                                {"WAITAOF 1 0 -1", "(error) ERR timeout is negative"},
                                {"CONSISTENCY none", "OK"}});
        co_await expect_in(client, "WAITAOF 1 0 0", "needs a replicated log");
    });
}

TEST(ServerCommands, InfoCountsCommandsAndErrorsUntilItIsReset) {
    talk([](Stage& stage, Client& client) -> Task<void> {
        co_await client.send("SET a x\r\nSET b y\r\nINCR a\r\nHSET a f v\r\nFOO\r\n");
        for (int i = 0; i < 5; ++i) {
            static_cast<void>(co_await client.reply());
        }
        co_await expect_in(client, "INFO commandstats", "cmdstat_set:calls=2,usec=");
        co_await expect_in(client, "INFO",
                           "errorstat_ERR:count=2\r\nerrorstat_WRONGTYPE:count=1\r\n");
        co_await speak(client,
                       {{"CONFIG RESETSTAT", "OK"}, {"INFO errorstats", "\"# Errorstats\r\n\""}});
        co_await expect_in(client, "INFO stats",
                           "total_commands_processed:2\r\ntotal_error_replies:0\r");
        EXPECT_EQ(stage.service.counters().errors, 3U);
    });
}

TEST(ServerCommands, InfoCountsFailedCallsAndHasTheRatesOfTheLastSeconds) {
    talk([](Stage& stage, Client& client) -> Task<void> {
        co_await client.send("SET a x\r\nINCR a\r\nINCR b\r\nINCR\r\nINCR\r\n");
        for (int i = 0; i < 5; ++i) {
            static_cast<void>(co_await client.reply());
        }
        co_await expect_in(client, "INFO commandstats", "rejected_calls=2,failed_calls=1\r");
        const MonoTime began = stage.world.mono_now();
        for (int i = 1; i <= 35; ++i) {
            co_await speak(client, {{"PING", "PONG"}});
            co_await stage.world.sleep_until(began + i * 100ms);
        }
        co_await expect_in(client, "INFO stats", "instantaneous_ops_per_sec:10\r");
        co_await stage.world.sleep_for(5s);
        co_await expect_in(client, "INFO stats", "instantaneous_ops_per_sec:1\r");
    });
}

TEST(ServerCommands, TheSlowLogHasWhatTookLong) {
    talk([](Stage& stage, Client& client) -> Task<void> {
        co_await speak(client, {{"SET quick 1", "OK"}, {"SLOWLOG LEN", "0"}});
        stage.cluster.round = 20ms;
        co_await client.send("SET slow " + std::string(130, 'v') + "\r\nSET next 1\r\n");
        EXPECT_EQ(co_await client.reply(), "OK");
        EXPECT_EQ(co_await client.reply(), "OK");
        co_await expect_in(client, "SLOWLOG GET",
                           "[\"SET\", \"slow\", \"" + std::string(128, 'v') +
                               "... (2 more bytes)\", \"... (1 more commands)\"]");
        co_await speak(client, {{"CONFIG SET slowlog-log-slower-than 0 slowlog-max-len 1", "OK"},
                                {"AUTH default secret", "OK"}});
        co_await expect_in(client, "SLOWLOG GET -1", "[\"AUTH\"]");
        co_await speak(client, {{"SLOWLOG LEN", "1"}});
        co_await expect_in(client, "SLOWLOG HELP", "SLOWLOG RESET");
    });
}

TEST(ServerCommands, AClientIsListedAndKilledWhileItWaits) {
    talk([](Stage& stage, Client& one) -> Task<void> {
        Client other = co_await stage.connect();
        co_await speak(other, {{"CLIENT SETNAME worker", "OK"}});
        stage.cluster.round = 5s;
        co_await other.send("SET a 1\r\n");
        co_await stage.world.sleep_for(2500ms);
        co_await expect_in(one, "CLIENT LIST", " name=worker age=2 idle=2 flags=N db=0 ");
        co_await speak(one, {{"CLIENT KILL TYPE normal", "1"}, {"CLIENT LIST ID 2", "\"\""}});
        EXPECT_EQ(co_await other.reply(), "(error) closed");
        co_await speak(one, {{"CLIENT KILL ID 1 SKIPME no", "1"}});
        EXPECT_EQ(co_await one.reply(), "(error) closed");
    });
}

TEST(ServerCommands, WaitAnswersForTheWeakestKeyspaceThatWasSelected) {
    expect_dialogue({{"SET a 1", "OK"},
                     {"WAIT 2 0", "1"},
                     {"SELECT other", "OK"},
                     {"SET a 1", "OK"},
                     {"SELECT 0", "OK"},
                     {"WAIT 1 0", "0"}});
}

TEST(ServerCommands, AMonitorSeesCommandsAndNoPasswords) {
    talk([](Stage& stage, Client& client) -> Task<void> {
        Client monitor = co_await stage.connect();
        co_await speak(monitor, {{"MONITOR", "OK"}});
        co_await client.send(
            "SET a \"\\r\\n\\xff\"\r\nGET a\r\nCONFIG GET save\r\nAUTH ann pw\r\n");
        for (const char* const end :
             {R"(] "SET" "a" "\r\n\xff")", R"(] "GET" "a")", "] \"AUTH\" \"(redacted)\""}) {
            const std::string line = co_await monitor.reply();
            EXPECT_TRUE(line.contains(" [0 ") && line.ends_with(end)) << line;
        }
        co_await speak(monitor, {{"RESET", "RESET"}});
        EXPECT_TRUE(stage.service.sessions().monitors.empty());
    });
}

TEST(ServerCommands, InfoCountsWhatClientsLeaveOnTheNode) {
    talk([](Stage& stage, Client& one) -> Task<void> {
        Client two = co_await stage.connect();
        Client three = co_await stage.connect();
        co_await speak(one, {{"CLIENT TRACKING ON", "OK"}, {"MGET a b", "[(nil), (nil)]"}});
        co_await speak(two, {{"CLIENT TRACKING ON", "OK"}, {"GET a", "(nil)"}});
        co_await speak(three, {{"CLIENT TRACKING ON BCAST PREFIX x", "OK"},
                               {R"(EVAL "return 1" 0)", "1"},
                               {"SET c " + std::string(5000, 'v'), "OK"}});
        co_await expect_in(one, "INFO", "client_recent_max_input_buffer:5008\r");
        co_await expect_in(one, "INFO", "tracking_total_items:3\r");
        co_await speak(three, {{"SET a 1", "OK"}});
        co_await three.send("BLPOP list 0\r\n");
        co_await two.send("BLPOP list 100\r\n");
        co_await stage.world.sleep_for(5s);
        for (const char* const part :
             {"blocked_clients:2", "clients_in_timeout_table:1", "tracking_total_prefixes:1",
              "number_of_cached_scripts:1", "used_memory_scripts:8", "tracking_total_keys:1",
              "tracking_total_items:1", "client_recent_max_input_buffer:6"}) {
            co_await expect_in(one, "INFO", part + std::string("\r"));
        }
    });
}

TEST(ServerCommands, APauseHoldsWritesUntilItEndsOrIsLifted) {
    talk([](Stage& stage, Client& admin) -> Task<void> {
        Client client = co_await stage.connect();
        const MonoTime began = stage.world.mono_now();
        co_await speak(admin, {{"CLIENT PAUSE 5000 WRITE", "OK"}, {"CLIENT PAUSE 1 WRITE", "OK"}});
        co_await client.send("GET a\r\nINCR a\r\nINCR a\r\n");
        EXPECT_EQ(co_await client.reply(), "(nil)");
        co_await speak(admin, {{"GET a", "(nil)"}});
        co_await expect_in(admin, "INFO clients", "paused_actions:write");
        co_await expect_in(admin, "INFO clients", "blocked_clients:1");
        EXPECT_EQ(co_await client.reply(), "1");
        EXPECT_EQ(co_await client.reply(), "2");
        EXPECT_GE(stage.world.mono_now() - began, 5s);

        co_await speak(admin, {{"CLIENT PAUSE 900000", "OK"}});
        co_await client.send("INFO clients\r\n");
        co_await stage.world.sleep_for(1s);
        co_await client.send("GET a\r\n");
        co_await stage.world.sleep_for(1s);
        co_await speak(admin, {{"CLIENT UNPAUSE", "OK"}});
        EXPECT_TRUE((co_await client.reply()).contains("paused_actions:none"));
        EXPECT_EQ(co_await client.reply(), "\"2\"");
        EXPECT_LT(stage.world.mono_now() - began, 60s);
    });
}

TEST(ServerCommands, APauseOfWritesLetsScriptsPassThatDeclareNone) {
    talk([](Stage& stage, Client& client) -> Task<void> {
        const MonoTime began = stage.world.mono_now();
        const std::string reads = R"(EVAL "#!lua flags=no-writes\nreturn 1" 0)";
        co_await speak(client, {{"CLIENT PAUSE 60000 WRITE", "OK"},
                                {reads, "1"},
                                {"MULTI", "OK"},
                                {reads, "QUEUED"},
                                {"EXEC", "[1]"}});
        EXPECT_LT(stage.world.mono_now() - began, 60s);
        co_await speak(client, {{R"(EVAL "return 1" 0)", "1"}});
        EXPECT_GE(stage.world.mono_now() - began, 60s);
    });
}

TEST(ServerCommands, AHeldCommandGoesWithItsClient) {
    talk([](Stage& stage, Client& admin) -> Task<void> {
        co_await speak(admin, {{"CLIENT PAUSE 5000 WRITE", "OK"}});
        {
            Client leaves = co_await stage.connect();
            co_await leaves.send("INCR a\r\n");
            co_await stage.world.sleep_for(1s);
        }
        co_await stage.world.sleep_for(10s);
        co_await speak(admin, {{"GET a", "(nil)"}});
    });
}

TEST(ServerCommands, ASubscriptionIsConfirmedWhileRepliesAreOff) {
    talk([](Stage&, Client& client) -> Task<void> {
        co_await client.send("CLIENT REPLY OFF\r\nINCR a\r\n");
        EXPECT_EQ(co_await client.ask("SUBSCRIBE news"), R"(["subscribe", "news", 1])");
        co_await client.send("PING\r\nUNSUBSCRIBE\r\nINCR a\r\nCLIENT REPLY ON\r\n");
        EXPECT_EQ(co_await client.reply(), R"(["unsubscribe", "news", 0])");
        EXPECT_EQ(co_await client.reply(), "OK");
    });
}

TEST(ServerCommands, RepliesCanBeSkippedOrTurnedOff) {
    for (const Duration between : {0s, 1s}) {
        talk([between](Stage& stage, Client& client) -> Task<void> {
            std::string lines;
            for (const char* const line :
                 {"INCR a", "CLIENT REPLY SKIP", "INCR a", "INCR a", "CLIENT REPLY OFF", "INCR a",
                  "NONSENSE", "CLIENT REPLY SKIP", "INCR a", "INCR a", "CLIENT REPLY ON",
                  "INCR a"}) {
                lines += std::string(line) + "\r\n";
                if (between > 0s) {
                    co_await client.send(std::exchange(lines, {}));
                    co_await stage.world.sleep_for(between);
                }
            }
            co_await client.send(lines + "QUIT\r\n");
            EXPECT_EQ(co_await client.rest(), ":1\r\n:3\r\n+OK\r\n:7\r\n+OK\r\n");
        });
    }
}

TEST(ServerCommands, HitsMissesAndNewKeysAreTold) {
    talk([](Stage& stage, Client& client) -> Task<void> {
        co_await speak(client, {{"CONFIG SET notify-keyspace-events Knm", "OK"}});
        Client listener = co_await stage.connect();
        co_await expect_in(listener, "SUBSCRIBE __keyspace@0__:a", "subscribe");
        const Dialogue events{{"GET a", "keymiss"}, {"SET a 1", "new"}, {"SET a 2", ""},
                              {"MGET a a b", ""},   {"DEL a", ""},      {"HLEN a", "keymiss"},
                              {"HSET a f v", "new"}};
        for (const auto& [line, event] : events) {
            co_await client.ask(line);
            if (!event.empty()) {
                EXPECT_EQ((co_await listener.value()).items.at(2).text, event) << line;
            }
        }
        co_await expect_in(client, "INFO stats", "hits:2\r\nkeyspace_misses:3\r");
        co_await expect_in(client, "INFO stats", "pubsub_channels:1\r");
    });
}

TEST(ServerCommands, LatencyKeepsTheWorstOfEachSecond) {
    talk([](Stage& stage, Client& client) -> Task<void> {
        for (const Spikes::Sample sample : {Spikes::Sample{7, 30}, {7, 20}, {9, 10}}) {
            stage.service.statistics().spikes.note(sample);
        }
        co_await speak(client, {{"LATENCY HISTORY command", "[[7, 30], [9, 10]]"},
                                {"LATENCY LATEST", R"([["command", 9, 10, 30]])"},
                                {"LATENCY RESET fork", "0"},
                                {"LATENCY RESET", "1"},
                                {"LATENCY LATEST", "[]"},
                                {"LATENCY HISTOGRAM get nonsense", "[]"}});
        co_await expect_in(client, "LATENCY HISTOGRAM latency", R"("latency|reset", ["calls", 2,)");
        co_await expect_in(client, "INFO latencystats", "usec_latency|reset:p50=");
    });
}

TEST(ServerCommands, APatternThatWouldTakeLongIsRefused) {
    talk([](Stage&, Client& client) -> Task<void> {
        for (const std::string command :
             {"KEYS", "SCAN 0 MATCH", "PUBSUB CHANNELS", "FUNCTION LIST LIBRARYNAME",
              "FEED FROM now MATCH", "LOCKS LIST 0 MATCH", "PSUBSCRIBE"}) {
            const std::string said = co_await client.ask(command + " *" + std::string(1025, '?'));
            EXPECT_TRUE(said.contains("ERR the pattern is too long")) << command;
        }
        EXPECT_EQ(co_await client.ask("KEYS " + std::string(5000, 'a') + "*"), "[]");
    });
}

}  // namespace
}  // namespace distkv::resp
