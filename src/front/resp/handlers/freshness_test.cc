// Tests consistency levels over RESP. http/testdata/http_levels.txt covers HTTP.
#include <gtest/gtest.h>

#include "model/session_token.h"
#include "resp/conversation_test.h"

namespace distkv::resp {
namespace {

using service::Consistency;

TEST(Consistency, WritesHaveALevelOfTheirOwn) {
    expect_dialogue({
        {"CONSISTENCY eventual", "OK"},
        {"CONSISTENCY WRITE quorum", "OK"},
        {"CONSISTENCY", "\"eventual write quorum\""},
        {"CONSISTENCY strong", "OK"},
        {"WITH WRITE strong SET a 1", "OK"},
        {"CONSISTENCY WRITE all",
         "(error) ERR the write level must be quorum, strong or default, not 'all'"},
        {"CONSISTENCY WRITE",
         "(error) ERR the write level must be quorum, strong or default, not ''"},
        {"CONSISTENCY", "\"strong write quorum\""},
        {"CONSISTENCY default", "OK"},
        {"CONSISTENCY", "\"strong\""},
    });
}

TEST(Consistency, IsSaidForAConnection) {
    expect_dialogue({
        {"CONSISTENCY", "\"strong\""},
        {"CONSISTENCY bounded 500", "OK"},
        {"CONSISTENCY", "\"bounded 500ms\""},
        {"CONSISTENCY BOUNDED 2s ONLAG fail", "OK"},
        {"CONSISTENCY", "\"bounded 2000ms onlag fail\""},
        {"CONSISTENCY bounded 0 versions",
         "(error) ERR the number of versions must be 1 to 100000, not '0'; strong misses none"},
        {"CONSISTENCY bounded",
         "(error) ERR bounded needs a maximum staleness, for example: bounded 500ms"},
        {"CONSISTENCY session ONLAG",
         "(error) ERR the on-lag policy must be redirect, wait, downgrade or fail, not ''"},
        {"CONSISTENCY session 5",
         "(error) ERR unknown CONSISTENCY option '5'; for example: CONSISTENCY bounded 500ms ONLAG "
         "fail"},
        {"CONSISTENCY", "\"bounded 2000ms onlag fail\""},
        {"CONSISTENCY default", "OK"},
        {"CONSISTENCY", "\"strong\""},
    });
}

TEST(Consistency, IsSaidForOneCommand) {
    talk([](Stage& stage, Client& client) -> Task<void> {
        stage.cluster.replicas_lag = true;
        for (const bool at_once : {true, false}) {
            stage.cluster.answers_at_once = at_once;
            co_await speak(
                client,
                {{"SET a 1", "OK"},
                 {"WITH eventual GET a", "(nil)"},
                 {"GET a", "\"1\""},
                 {"WITH session GET a", "\"1\""},
                 {"WITH session ONLAG downgrade GET a", "(nil)"},
                 {"WITH bounded 500ms ONLAG fail GET a",
                  "(error) LAGGING nothing happened, the nearest region lags: it has not come here "
                  "yet"},
                 {"WITH ONLAG fail GET a", "\"1\""},
                 {"WITH eventual SET a 2", "OK"},
                 {"WITH strong MGET a a", "[\"2\", \"2\"]"}});
        }
        co_await speak(
            client,
            {{"WITH ONPARTITION ca GET a",
              "(error) ERR the on-partition policy must be cp or ap, not 'ca'"},
             {"WITH strong ONLAG wait",
              "(error) ERR WITH needs a command, for example: WITH strong GET greeting"},
             {"WITH strong PING",
              "(error) ERR WITH needs a command that works on keys, such as GET or SET, not "
              "'ping'"},
             {"MULTI", "OK"},
             {"WITH strong GET a", "(error) ERR Command not allowed inside a transaction"}});
    });
}

TEST(Prefixes, TheInnerCommandPassesTheGate) {
    expect_dialogue({
        {"EXPLAIN GET", "(error) ERR wrong number of arguments for 'get' command"},
        {"ASOF -1s SET a 1",
         "(error) ERR ASOF needs a command that reads keys, such as GET, MGET or TTL, not 'set'"},
        {"EXPLAIN INCR a", "[]"},
        {"GET a", "\"1\""},
    });
}

TEST(Consistency, ACertificateSaysWhatAnAnswerIsWorth) {
    talk([](Stage& stage, Client& client) -> Task<void> {
        stage.cluster.age_us = 41'500;
        EXPECT_EQ(co_await client.ask("SET a 1"), "OK");
        std::string told = co_await client.ask("WITH session CERTIFICATE GET a");
        EXPECT_TRUE(
            told.starts_with("[\"1\", [\"level\", \"session\", \"age_ms\", 42, \"region\", "
                             "\"eu-west\", \"node\", \"1\", \"time\", \""))
            << told;
        const std::string token = co_await client.ask("SESSION");
        EXPECT_TRUE(told.ends_with("\"session\", " + token + R"(, "n", 1, "r", 1, "w", 1]])"))
            << told;
        told = co_await client.ask("WITH CERTIFICATE GET a");
        EXPECT_TRUE(told.starts_with("[\"1\", [\"level\", \"strong\", \"age_ms\", 0, ")) << told;
        stage.cluster.replicas_lag = true;
        EXPECT_EQ(
            co_await client.ask("WITH session ONLAG fail CERTIFICATE GET a"),
            "[(error) LAGGING nothing happened, the nearest region lags: it has not come here "
            "yet, (nil)]");
    });
}

TEST(Consistency, ASessionGoesOnElsewhere) {
    talk([](Stage& stage, Client& first) -> Task<void> {
        const std::string nothing = co_await first.ask("SESSION");
        for (const std::string_view each :
             {"SET a 1", "MSETNX b 1", "FLUSHDB", "INCR a", "SCAN 0", "KEYS *", "DBSIZE"}) {
            const std::string before = co_await first.ask("SESSION");
            co_await first.ask(std::string(each));
            EXPECT_NE(co_await first.ask("SESSION"), before) << each;
        }
        const std::string token = co_await first.ask("SESSION");

        Client second = co_await stage.connect();
        co_await speak(
            second, {{"CONSISTENCY", "\"strong\""},
                     {"SESSION " + token, "OK"},
                     {"SESSION", token},
                     {"SESSION " + nothing, "OK"},
                     {"SESSION", token},
                     {"CONSISTENCY", "\"strong\""},  // A token never lowers the level.
                     {"RESET", "RESET"},
                     {"SESSION", token},  // As before the pool passed the connection on.
                     {"SESSION a b", "(error) ERR SESSION takes at most one argument, a token"}});
        EXPECT_TRUE((co_await second.ask("SESSION hello")).contains("invalid session token"));
        EXPECT_TRUE(
            (co_await second.ask("SESSION " + token.substr(0, 20) + "\"")).contains("is corrupt"));
        const Hlc now = Hlc::at(stage.world.wall_now());
        EXPECT_TRUE((co_await second.ask("SESSION " + access::to_token({{8}, {}}, {now})))
                        .contains("another cluster"));
        EXPECT_TRUE(
            (co_await second.ask("SESSION " + access::to_token({{7}, {}}, {now.ahead_by(61s)})))
                .contains("lies in the future"));
        EXPECT_EQ(
            co_await second.ask("SESSION " + access::to_token({{7}, {}}, {now.ahead_by(59s)})),
            "OK");
    });
}

// Otherwise it would issue a token that all other nodes refuse, or refuse a valid one.
TEST(Consistency, ANodeThatDoesNotKnowItsClusterYetHandlesNoTokens) {
    talk([](Stage& stage, Client& client) -> Task<void> {
        const std::string token = co_await client.ask("SESSION");
        stage.cluster.own_id = {};
        EXPECT_TRUE((co_await client.ask("SESSION")).starts_with("(error) TRYAGAIN"));
        EXPECT_TRUE((co_await client.ask("SESSION " + token)).starts_with("(error) TRYAGAIN"));
    });
}

// The nearby replica receives none of the client's writes.
TEST(Consistency, AReadNeedsWhatItsClientWroteToTheKeyOrKnowsOf) {
    talk([](Stage& stage, Client& client) -> Task<void> {
        const std::uint64_t& nearby = stage.service.counters().answered_at_once;
        const auto reads_nearby = [&](std::string key) -> Task<bool> {
            const std::uint64_t before = nearby;
            co_await client.ask("GET " + key);
            co_return nearby > before;
        };
        co_await speak(client, {{"SET old 1", "OK"}, {"CONSISTENCY session", "OK"}});
        stage.cluster.arrived = stage.cluster.now();
        co_await speak(client, {{"SET a 1", "OK"}});
        EXPECT_FALSE(co_await reads_nearby("a")) << "it has written that";
        EXPECT_FALSE(co_await reads_nearby("b")) << "it has read what was written later";
        Client other = co_await stage.connect();
        client = std::move(other);
        co_await speak(client, {{"CONSISTENCY session", "OK"}, {"SET a 2", "OK"}});
        EXPECT_TRUE(co_await reads_nearby("b"));
        EXPECT_TRUE(co_await reads_nearby("old"));
        co_await speak(client, {{"INCR a", "3"}});
        EXPECT_FALSE(co_await reads_nearby("b")) << "the answer told of others' writes";
    });
}

// Otherwise its next attempt could read the old value nearby, and fail again.
TEST(Consistency, AFailedExecBindsTheSessionToTheWriteThatItHasMet) {
    talk([](Stage& stage, Client& client) -> Task<void> {
        co_await speak(client, {{"CONSISTENCY session", "OK"}, {"WATCH a", "OK"}});
        stage.cluster.arrived = stage.cluster.now();
        Client other = co_await stage.connect();
        co_await speak(other, {{"SET a 1", "OK"}});
        co_await speak(client, {{"MULTI", "OK"}, {"SET a 2", "QUEUED"}, {"EXEC", "(nil)"}});
        const std::uint64_t nearby = stage.service.counters().answered_at_once;
        co_await speak(client, {{"GET a", "\"1\""}});
        EXPECT_EQ(stage.service.counters().answered_at_once, nearby);
    });
}

// So a session that moves to another region need not wait for writes that it has not seen.
TEST(Consistency, AReadBindsASessionToWhatItHasShown) {
    talk([](Stage& stage, Client& writer) -> Task<void> {
        co_await speak(writer, {{"SET a 1", "OK"}});
        const std::string token = co_await writer.ask("SESSION");
        co_await speak(writer, {{"SET b 1", "OK"}, {"DEL b", "1"}});
        Client reader = co_await stage.connect();
        co_await speak(reader, {{"GET a", "\"1\""}, {"SESSION", token}});
        co_await speak(reader, {{"GET b", "(nil)"}});
        EXPECT_NE(co_await reader.ask("SESSION"), token) << "it has seen that b was removed";
    });
}

TEST(Consistency, AClientSaysWhereItIs) {
    expect_dialogue({{"REGION", "\"eu-west\""},
                     {"REGION us-east", "OK"},
                     {"REGION", "\"us-east\""},
                     {"REGION mars", "(error) ERR there is no such region"},
                     {"REGION a b", "(error) ERR REGION takes at most one argument, a region"},
                     {"RESET", "RESET"},
                     {"REGION", "\"eu-west\""}});
}

TEST(Consistency, AClientWhoDoesNotIsWhereItsAddressSays) {
    talk([](Stage& stage, Client& client) -> Task<void> {
        stage.cluster.clients_are_in = *stage.cluster.find_region("us-east");
        const auto answered_in = [&](std::string region) -> Task<void> {
            const std::string told = co_await client.ask("WITH eventual CERTIFICATE GET a");
            EXPECT_TRUE(told.contains("\"region\", \"" + region + "\"")) << told;
        };
        EXPECT_EQ(co_await client.ask("REGION"), "\"us-east\"");
        co_await answered_in("us-east");
        EXPECT_EQ(co_await client.ask("REGION eu-west"), "OK");
        EXPECT_EQ(co_await client.ask("REGION"), "\"eu-west\"");
        co_await answered_in("eu-west");
        EXPECT_EQ(co_await client.ask("RESET"), "RESET");
        co_await answered_in("us-east");
        EXPECT_EQ(co_await client.ask("REGION"), "\"us-east\"");
    });
}

}  // namespace
}  // namespace distkv::resp
