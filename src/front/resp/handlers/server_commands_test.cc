// Tests the server's commands where a comparison with Redis cannot.
#include <gtest/gtest.h>

#include "resp/conversation_test.h"

namespace distkv::resp {
namespace {

using world::Task;
using namespace std::chrono_literals;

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

}  // namespace
}  // namespace distkv::resp
