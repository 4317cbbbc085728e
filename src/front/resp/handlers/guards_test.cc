// Idempotency keys, locks and fences, over a cluster in memory.
#include <gtest/gtest.h>

#include "resp/conversation_test.h"

namespace distkv::resp {
namespace {

// Each reply must contain the text.
Task<void> is_told(Client& client, Dialogue dialogue) {
    for (const auto& [line, part] : dialogue) {
        const std::string said = co_await client.ask(line);
        EXPECT_TRUE(said.contains(part)) << line.substr(0, 100) << ": " << said.substr(0, 300);
    }
}

Task<std::string> token_for(Client& client, std::string line) {
    co_await client.send(line + "\r\n");
    const std::string token = (co_await client.value()).text;
    EXPECT_EQ(token.size(), 16U) << line << ": " << token;
    co_return token;
}

TEST(Idempotency, ARepeatGetsTheFirstReplyAndChangesNothing) {
    expect_dialogue({{"IDEMPOTENT k INCRBY a 5", "5"},
                     {"INCR a", "6"},
                     {"idempotent k incrby a 5", "5"},
                     {"WITH eventual IDEMPOTENT k INCRBY a 5", "5"},
                     {"GET a", "\"6\""},
                     {"IDEMPOTENT many MSET a 1 b 2", "OK"},
                     {"DEL a b", "2"},
                     {"IDEMPOTENT many MSET a 1 b 2", "OK"},
                     {"IDEMPOTENT call RPUSH l x", "1"},
                     {"IDEMPOTENT call RPUSH l x", "1"},
                     {"IDEMPOTENT lua EVAL \"return redis.call('incr', 'n')\" 0", "1"},
                     {"IDEMPOTENT lua EVAL \"return redis.call('incr', 'n')\" 0", "1"},
                     {"EXISTS a b k many call lua", "0"}});
}

TEST(Idempotency, AnotherBodyIsRefusedAndCounted) {
    talk([](Stage& stage, Client& client) -> Task<void> {
        co_await is_told(client, {{"IDEMPOTENT k INCR a", "1"},
                                  {"IDEMPOTENT k INCR a", "1"},
                                  {"IDEMPOTENT k INCR b", "MISMATCH"},
                                  {"IDEMPOTENT k DECR a", "MISMATCH"},
                                  {"MGET a b", "[\"1\", (nil)]"},
                                  {"HELLO 3", "proto"},
                                  {"IDEMPOTENT k INCR a", "MISMATCH"},
                                  {"IDEMPOTENCY SHOW k", R"({"name": "k", "command": "incr")"},
                                  {"IDEMPOTENCY SHOW k", R"("repeats": 1, "refused": 3)"},
                                  {"IDEMPOTENCY SHOW other", "(nil)"}});
        EXPECT_EQ(stage.service.counters().repeats, 1U);
        EXPECT_EQ(stage.service.counters().mismatches, 3U);
    });
}

TEST(Idempotency, AnErrorOfTheCommandIsKeptButWrongWordsAreNot) {
    talk([](Stage&, Client& client) {
        return is_told(client, {{"RPUSH a x", "1"},
                                {"IDEMPOTENT k INCR a", "WRONGTYPE"},
                                {"DEL a", "1"},
                                {"IDEMPOTENT k INCR a", "WRONGTYPE"},
                                {"IDEMPOTENT new SET a 1 NEVER", "syntax error"},
                                {"IDEMPOTENT new SET a 1", "OK"}});
    });
}

TEST(Idempotency, ARepeatDoesNotExtendTheDay) {
    talk([](Stage& stage, Client& client) -> Task<void> {
        EXPECT_EQ(co_await client.ask("IDEMPOTENT k INCR a"), "1");
        co_await stage.world.sleep_for(15s);
        co_await is_told(client, {{"IDEMPOTENT k INCR a", "1"},
                                  {"IDEMPOTENCY SHOW k", R"("expires_in_ms", 86384)"}});
    });
}

TEST(Guards, WhatTheyCannotWrapIsRefused) {
    talk([](Stage&, Client& client) {
        std::string fences;
        for (int i = 0; i < 9; ++i) {
            fences += "FENCE l t ";
        }
        return is_told(
            client,
            {{"IDEMPOTENT k BLPOP l 0", "not 'blpop'"},
             {"IDEMPOTENT k PUBLISH c m", "not 'publish'"},
             {"FENCE l t FLUSHDB", "not 'flushdb'"},
             {"IDEMPOTENT k EXEC", "not 'exec'"},
             {"IDEMPOTENT k GET", "wrong number of arguments"},
             {"IDEMPOTENT k FENCE l t", "wrong number of arguments"},
             {"IDEMPOTENT k IDEMPOTENT j GET a", "at most one"},
             {"IDEMPOTENT \"\" GET a", "1 to 1024 bytes"},
             {"IDEMPOTENT " + std::string(1025, 'k') + " GET a", "1 to 1024 bytes"},
             {fences + "GET a", "at most 8 fences"},
             {"GUARDED 0 a b", "unknown command"},
             {"EVAL \"return redis.call('guarded', 0, 'a', 'b')\" 0", "not allowed from script"},
             {R"(IDEMPOTENT k MSET a 1 "\xff\xffdistkv:\x01l" 2)", "reserved"},
             {"SETRANGE large 300000 x", "300001"},
             {"IDEMPOTENT k GETDEL large", "at most 262144 bytes"},
             {"EXISTS a large", "1"},
             {"IDEMPOTENCY SHOW k", "(nil)"}});
    });
}

TEST(Guards, BeforeExecTheyCoverTheWholeTransaction) {
    talk([](Stage&, Client& client) -> Task<void> {
        const std::string fence = "FENCE l " + co_await token_for(client, "LOCK l 60000");
        const auto transaction = [](std::string last, std::string reply) {
            return Dialogue{{"MULTI", "OK"},
                            {"INCR a", "QUEUED"},
                            {"IDEMPOTENT inner RPUSH b x", "QUEUED"},
                            {"MGET a c", "QUEUED"},
                            {std::move(last), std::move(reply)}};
        };
        const std::string first = "[1, 1, [\"1\", (nil)]]";
        co_await is_told(client, transaction("FENCE l old EXEC", "FENCED"));
        co_await is_told(client, transaction(fence + " IDEMPOTENT k EXEC", first));
        co_await is_told(client, transaction("IDEMPOTENT k EXEC", first));
        co_await is_told(client, transaction("EXEC", "[2, 1, [\"2\", (nil)]]"));
        co_await is_told(client, {{"MULTI", "OK"},
                                  {"IDEMPOTENT k EXEC", "MISMATCH"},
                                  {"MULTI", "OK"},
                                  {"INCR a", "QUEUED"},
                                  {"TIME", "QUEUED"},
                                  {"IDEMPOTENT j EXEC", "not 'time'"},
                                  {"MULTI", "OK"},
                                  {"INCR a", "QUEUED"},
                                  {"IDEMPOTENT j NONSENSE", "unknown command"},
                                  {"EXEC", "EXECABORT"},
                                  {"WATCH a", "OK"},
                                  {"INCR a", "3"},
                                  {"MULTI", "OK"},
                                  {"INCR a", "QUEUED"},
                                  {"IDEMPOTENT j EXEC", "(nil)"},
                                  {"IDEMPOTENCY SHOW j", "(nil)"}});
    });
}

TEST(Guards, TheNameAndTheCommandAreJudged) {
    talk([](Stage& stage, Client& admin) -> Task<void> {
        const std::string peek = "IDEMPOTENT app:2 EVAL \"return redis.call('get', 'secret')\" 0";
        const std::string own = "IDEMPOTENT app:3 EVAL \"return redis.call('incr', 'app:n')\" 0";
        co_await is_told(admin, {{"ACL SETUSER app on >pw ~app:* +@all", "OK"},
                                 {"SET secret 42", "OK"},
                                 {"IDEMPOTENT app:1 GET secret", "42"},
                                 {peek, "42"}});
        Client app = co_await stage.connect();
        co_await is_told(app, {{"AUTH app pw", "OK"},
                               {"IDEMPOTENT other INCR app:a", "NOPERM"},
                               {"FENCE other t INCR app:a", "NOPERM"},
                               {"LOCK other 1000", "NOPERM"},
                               {"IDEMPOTENT app:1 GET secret", "NOPERM"},
                               {peek, "its reply is withheld"},
                               {"IDEMPOTENT app:4 EVAL \"return redis.call('get', 'secret')\" 0",
                                "No permissions"},
                               {own, "1"},
                               {own, "1"},
                               {"MULTI", "OK"},
                               {"IDEMPOTENT app:5 DEL secret", "NOPERM"},
                               {"EXEC", "EXECABORT"}});
        EXPECT_EQ(co_await admin.ask(own), "1");
    });
}

TEST(Guards, AWrappedPushServesABlockedClient) {
    talk([](Stage& stage, Client& client) -> Task<void> {
        Client worker = co_await stage.connect();
        co_await worker.send("BLPOP jobs 0\r\n");
        co_await stage.world.sleep_for(1s);
        co_await client.send("IDEMPOTENT k RPUSH jobs x\r\n");
        EXPECT_EQ(co_await client.reply(), "1");
        EXPECT_EQ(co_await client.ask("LLEN jobs"), "0");
        EXPECT_EQ(co_await worker.reply(), R"(["jobs", "x"])");
    });
}

TEST(Locks, OneHolderAtATime) {
    talk([](Stage& stage, Client& client) -> Task<void> {
        const std::string first = co_await token_for(client, "LOCK l 1000 HOLDER ada");
        co_await is_told(client, {{"LOCK l 1000 HOLDER ada", "(nil)"},
                                  {"LOCK l 1000 RENEW other", "(nil)"},
                                  {"UNLOCK l other", "0"},
                                  {"LOCK l 5000 RENEW " + first, first},
                                  {"LOCK l 0", "from 1 to"},
                                  {"LOCK l 5 HOLDER", "syntax error"},
                                  {"EXISTS l", "0"}});
        co_await stage.world.sleep_for(2s);
        co_await is_told(client,
                         {{"LOCKS SHOW l", first + R"(", "holder", "ada", "expires_in_ms)"}});
        co_await stage.world.sleep_for(4s);
        co_await is_told(client, {{"LOCKS SHOW l", "(nil)"}, {"LOCK l 9 RENEW " + first, "(nil)"}});
        const std::string second = co_await token_for(client, "LOCK l 1000");
        co_await is_told(client, {{"UNLOCK l " + first, "0"}, {"UNLOCK l " + second, "1"}});
        const std::string third = co_await token_for(client, "LOCK l 60000");
        EXPECT_EQ(co_await client.ask("FLUSHDB"), "OK");
        const std::string fourth = co_await token_for(client, "LOCK l 1000");
        EXPECT_TRUE(first < second && second < third && third < fourth);
    });
}

TEST(Locks, OnlyTheHolderPassesTheFence) {
    talk([](Stage& stage, Client& client) -> Task<void> {
        const std::string old = "FENCE l " + co_await token_for(client, "LOCK l 1000");
        co_await is_told(client, {{old + " IDEMPOTENT k INCR a", "1"}, {old + " GET a", "1"}});
        co_await stage.world.sleep_for(2s);
        co_await is_told(client, {{old + " INCR a", "FENCED"}});
        const std::string now = "FENCE l " + co_await token_for(client, "LOCK l 1000");
        co_await is_told(client, {{old + " GET a", "FENCED"},
                                  {now + " FENCE m t INCR a", "FENCED"},
                                  {old + " IDEMPOTENT j INCR a", "FENCED"},
                                  {now + " IDEMPOTENT j INCR a", "2"},
                                  {old + " IDEMPOTENT k INCR a", "1"}});
        EXPECT_EQ(stage.service.counters().fenced, 4U);
    });
}

}  // namespace
}  // namespace distkv::resp
