// Tests the commands on keys, as dialogues with a client.
#include <gtest/gtest.h>

#include "resp/conversation_test.h"

namespace distkv::resp {
namespace {

const std::string kWrongType =
    "(error) WRONGTYPE Operation against a key holding the wrong kind of value";

std::string wrong_number(const std::string& command) {
    return "(error) ERR wrong number of arguments for '" + command + "' command";
}

TEST(Commands, Set) {
    expect_dialogue({
        {"SET a 1", "OK"},
        {"get a", "\"1\""},
        {"SET a 2 NX", "(nil)"},
        {"SET b 2 xx", "(nil)"},
        {"SET a 2 XX GET", "\"1\""},
        {"SET b 2 GET", "(nil)"},
        {"SET b 3 NX GET", "\"2\""},
        {"GET b", "\"2\""},
        {"SET a 3 EX 100", "OK"},
        {"TTL a", "100"},
        {"SET a 4 KEEPTTL", "OK"},
        {"TTL a", "100"},
        {"SET a 5", "OK"},
        {"TTL a", "-1"},
        {"SET a 6 PX 1500 NX", "(nil)"},
        {"SET a 6 PXAT 99999999999999 XX", "OK"},
        {"PEXPIRETIME a", "99999999999999"},
        {"SET a 6 EXAT 99999999999", "OK"},
        {"EXPIRETIME a", "99999999999"},
        {"SET a 6 EX 0", "(error) ERR invalid expire time in 'set' command"},
        {"SET a 6 PX -1", "(error) ERR invalid expire time in 'set' command"},
        {"SET a 6 EX 9223372036854775807", "(error) ERR invalid expire time in 'set' command"},
        {"SET a 6 EX ten", "(error) ERR value is not an integer or out of range"},
        {"SET a 6 EX", "(error) ERR syntax error"},
        {"SET a 6 NX XX", "(error) ERR syntax error"},
        {"SET a 6 EX 1 PX 1", "(error) ERR syntax error"},
        {"SET a 6 KEEPTTL EX 1", "(error) ERR syntax error"},
        {"SET a 6 SOMETIMES", "(error) ERR syntax error"},
        {"SET a 6 PERSIST", "(error) ERR syntax error"},
        {"SET a 6 EX 0 PX 5", "(error) ERR syntax error"},
        {"SET a 6 XX XX EX 5 EX 100", "OK"},
        {"TTL a", "100"},
        {"SET a", wrong_number("set")},
        {"SET a-hash 1 GET", kWrongType},
        {"SET a-hash 1", "OK"},
        {"GET a-hash", "\"1\""},
        {"GET \"no such\\x00key\"", "(nil)"},
    });
}

TEST(Commands, StringsOfOtherForms) {
    expect_dialogue({
        {"SETNX a 1", "1"},
        {"SETNX a 2", "0"},
        {"GETSET a 3", "\"1\""},
        {"GETSET b 3", "(nil)"},
        {"SETEX a 10 4", "OK"},
        {"TTL a", "10"},
        {"SETEX a 0 4", "(error) ERR invalid expire time in 'setex' command"},
        {"PSETEX a 0 4", "(error) ERR invalid expire time in 'psetex' command"},
        {"PSETEX a 20000 4", "OK"},
        {"TTL a", "20"},
        {"GETEX a PERSIST", "\"4\""},
        {"TTL a", "-1"},
        {"GETEX a EX 30", "\"4\""},
        {"TTL a", "30"},
        {"GETEX a", "\"4\""},
        {"GETEX a EX", "(error) ERR syntax error"},
        {"GETEX a KEEPTTL", "(error) ERR syntax error"},
        {"GETEX a EX 0", "(error) ERR invalid expire time in 'getex' command"},
        {"GETEX a EX x", "(error) ERR value is not an integer or out of range"},
        {"GETEX none EX 0", "(nil)"},
        {"GETEX none PX x", "(nil)"},
        {"GETEX a-hash EX 0", kWrongType},
        {"GETEX a PX 9223372036854775807", "(error) ERR invalid expire time in 'getex' command"},
        {"SETEX a 9223372036854775 x", "(error) ERR invalid expire time in 'setex' command"},
        {"PSETEX a 9223372036854775807 x", "(error) ERR invalid expire time in 'psetex' command"},
        {"GETDEL a", "\"4\""},
        {"GETDEL a", "(nil)"},
        {"GETDEL a-hash", kWrongType},
        {"APPEND a Hello", "5"},
        {"APPEND a \" World\"", "11"},
        {"STRLEN a", "11"},
        {"STRLEN none", "0"},
        {"GETRANGE a 0 4", "\"Hello\""},
        {"SUBSTR a -5 -1", "\"World\""},
        {"GETRANGE a x 4", "(error) ERR value is not an integer or out of range"},
        {"SETRANGE a 6 Redis", "11"},
        {"GET a", "\"Hello Redis\""},
        {"SETRANGE a -1 x", "(error) ERR offset is out of range"},
        {"SETRANGE a 99999999999 x",
         "(error) ERR string exceeds maximum allowed size (proto-max-bulk-len)"},
    });
}

TEST(Commands, Numbers) {
    expect_dialogue({
        {"INCR n", "1"},
        {"INCRBY n 41", "42"},
        {"DECR n", "41"},
        {"DECRBY n 1", "40"},
        {"DECRBY n -9223372036854775808", "(error) ERR decrement would overflow"},
        {"INCRBY n 9223372036854775807", "(error) ERR increment or decrement would overflow"},
        {"INCRBY n 1.5", "(error) ERR value is not an integer or out of range"},
        {"INCRBYFLOAT n 1.5", "\"41.5\""},
        {"INCR n", "(error) ERR value is not an integer or out of range"},
        {"INCRBYFLOAT n x", "(error) ERR value is not a valid float"},
        {"INCR a-hash", kWrongType},
    });
}

TEST(Commands, ManyKeys) {
    expect_dialogue({
        {"MSET a 1 b 2 c 3", "OK"},
        {"MSET a 1 b", wrong_number("mset")},
        {"MGET a none c a-hash b a", "[\"1\", (nil), \"3\", (nil), \"2\", \"1\"]"},
        {"EXISTS a b none a", "3"},
        {"TOUCH a none", "1"},
        {"DEL a b none a", "2"},
        {"UNLINK c c", "1"},
        {"EXISTS a b c", "0"},
        {"MSETNX {t}a 1 {t}b 2", "1"},
        {"MSETNX {t}b 3 {t}c 3", "0"},
        {"EXISTS {t}c", "0"},
        {"MSETNX {t}d 3 {t}d 4", "1"},
        {"GET {t}d", "\"4\""},
        {"MSETNX {t}a", wrong_number("msetnx")},
        {"MSETNX {t}a 1 {t}b", wrong_number("msetnx")},
        {"MSETNX a 1 b 2 c 3", "1"},
        {"DEL", wrong_number("del")},
    });
}

TEST(Commands, Expiry) {
    expect_dialogue({
        {"TTL a", "-2"},
        {"PTTL a", "-2"},
        {"EXPIRETIME a", "-2"},
        {"EXPIRE a 10", "0"},
        {"SET a 1", "OK"},
        {"PTTL a", "-1"},
        {"PEXPIRETIME a", "-1"},
        {"EXPIRE a 10 XX", "0"},
        {"EXPIRE a 10 GT", "0"},
        {"EXPIRE a 10 NX", "1"},
        {"EXPIRE a 20 NX", "0"},
        {"EXPIRE a 20 LT", "0"},
        {"EXPIRE a 20 GT", "1"},
        {"EXPIRE a 30 GT XX", "1"},
        {"PEXPIRE a 25000 LT XX", "1"},
        {"TTL a", "25"},
        {"PERSIST a", "1"},
        {"PERSIST a", "0"},
        {"EXPIRE a 20 LT XX", "0"},
        {"EXPIREAT a 99999999999", "1"},
        {"PEXPIREAT a 99999999999000", "1"},
        {"EXPIRETIME a", "99999999999"},
        {"EXPIRE a 1 NX GT",
         "(error) ERR NX and XX, GT or LT options at the same time are not compatible"},
        {"EXPIRE a 1 GT LT", "(error) ERR GT and LT options at the same time are not compatible"},
        {"EXPIRE a 1 SOON", "(error) ERR Unsupported option SOON"},
        {"EXPIRE a soon", "(error) ERR value is not an integer or out of range"},
        {"EXPIRE a 9223372036854775807", "(error) ERR invalid expire time in 'expire' command"},
        // This overflow shows only when the time is added, in code that both commands share.
        {"PEXPIRE a 9223372036854775807", "(error) ERR invalid expire time in 'pexpire' command"},
        {"EXPIRE a -1", "1"},
        {"EXISTS a", "0"},
    });
}

TEST(Commands, KeysGoWhenTheirTimeHasCome) {
    talk([](Stage& stage, Client& client) -> Task<void> {
        co_await speak(client, {{"SET a 1 PX 5000", "OK"}, {"EXISTS a", "1"}});
        co_await stage.world.sleep_for(std::chrono::seconds(6));
        co_await speak(client, {{"EXISTS a", "0"}, {"GET a", "(nil)"}, {"DBSIZE", "0"}});
    });
}

TEST(Commands, Types) {
    expect_dialogue({
        {"TYPE a", "none"},
        {"SET a 1", "OK"},
        {"TYPE a", "string"},
        {"TYPE a-hash", "hash"},
    });
}

TEST(Commands, AKeyspace) {
    expect_dialogue({
        {"DBSIZE", "1"},
        {"MSET aa 1 ab 2 b 3", "OK"},
        {"DBSIZE", "4"},
        {"KEYS a?", "[\"aa\", \"ab\"]"},
        {"KEYS *", "[\"a-hash\", \"aa\", \"ab\", \"b\"]"},
        {"SCAN 0", "[\"0\", [\"a-hash\", \"aa\", \"ab\", \"b\"]]"},
        {"SCAN 0 COUNT 2", "[\"2\", [\"a-hash\", \"aa\"]]"},
        {"SCAN 2 COUNT 2", "[\"0\", [\"ab\", \"b\"]]"},
        {"SCAN 0 MATCH a[ab]", "[\"0\", [\"aa\", \"ab\"]]"},
        {"SCAN 0 TYPE HASH MATCH *", "[\"0\", [\"a-hash\"]]"},
        {"SCAN 0 COUNT 0", "(error) ERR syntax error"},
        {"SCAN 0 COUNT", "(error) ERR syntax error"},
        {"SCAN 0 COUNT x", "(error) ERR value is not an integer or out of range"},
        {"SCAN x", "(error) ERR invalid cursor"},
        {"SCAN -1", "(error) ERR invalid cursor"},
        {"SCAN 18446744073709551615", "(error) ERR invalid cursor"},
        {"SCAN 0 SORTED yes", "(error) ERR syntax error"},
        {"SELECT 1", "OK"},
        {"DBSIZE", "0"},
        {"SET b 4", "OK"},
        {"SELECT default", "OK"},
        {"GET b", "\"3\""},
        {"SELECT nowhere", "(error) ERR no such keyspace"},
        {"SELECT 16", "(error) ERR DB index is out of range"},
        {"SELECT -1", "(error) ERR DB index is out of range"},
        {"FLUSHDB LATER", "(error) ERR syntax error"},
        {"FLUSHDB ASYNC", "OK"},
        {"DBSIZE", "0"},
        {"SELECT db1", "OK"},
        {"DBSIZE", "1"},
        {"SELECT 0", "OK"},
        {"DBSIZE", "0"},
    });
}

TEST(Commands, WhatTheClusterCannotDoIsSaid) {
    const std::vector<std::tuple<Errc, std::string, std::string>> kTable = {
        {Errc::kRetry, "TRYAGAIN nothing happened, try again later: why",
         "TRYAGAIN nothing happened, try again later: why"},
        {Errc::kRedirect, "TRYAGAIN nothing happened, try again later: why",
         "LAGGING nothing happened, the nearest region lags: why"},
        {Errc::kUnknown,
         "UNKNOWN whether the write has happened: why; only a harmless write, or one with an "
         "idempotency key, is safe to repeat",
         "TRYAGAIN the read was not answered: why"},
        {Errc::kFull, "OOM nothing happened, there is no room for writes: why",
         "OOM nothing happened, there is no room for writes: why"},
        {Errc::kInvalid, "ERR why", "ERR why"},
        {Errc::kNotFound, "ERR why", "ERR why"},
        {Errc::kCorrupt, "ERR the stored data is corrupt: why",
         "ERR the stored data is corrupt: why"},
    };
    for (const auto& [code, write, read] : kTable) {
        talk([&](Stage& stage, Client& client) -> Task<void> {
            stage.cluster.fails = Error{code, "why"};
            for (const std::string line :
                 {"SET a 1", "INCR a", "DEL a b c", "MSET a 1 b 2", "MSETNX a 1", "FLUSHDB"}) {
                EXPECT_EQ(co_await client.ask(line), "(error) " + write) << line;
            }
            for (const std::string line :
                 {"GET a", "MGET a b c", "TTL a", "DBSIZE", "SCAN 0", "KEYS *", "WATCH a"}) {
                EXPECT_EQ(co_await client.ask(line), "(error) " + read) << line;
            }
            EXPECT_EQ(co_await client.ask("PING"), "PONG");
        });
    }
}

// If part of a write has happened, the error must not say that nothing happened.
TEST(Commands, APartlyDoneWriteIsUnknown) {
    talk([](Stage& stage, Client& client) -> Task<void> {
        co_await speak(client, {{"MSET a 1 b 2", "OK"}});
        stage.cluster.broken = {
            model::partition_of(model::slot_of("b"), memory_cluster::MemoryCluster::kPartitions)
                .value};
        co_await speak(
            client,
            {{"DEL a b",
              "(error) UNKNOWN whether the write has happened: 1 of 2 keys were written; no "
              "leader; only a harmless write, or one with an idempotency key, is safe to repeat"},
             {"DEL b {b}c", "(error) TRYAGAIN nothing happened, try again later: no leader"},
             {"MGET a b", "(error) TRYAGAIN nothing happened, try again later: no leader"},
             {"EXISTS a", "0"}});
    });
}

TEST(Commands, HelpNamesTheSubcommands) {
    talk([](Stage&, Client& client) -> Task<void> {
        EXPECT_TRUE((co_await client.ask("XGROUP HELP")).contains("XGROUP CREATECONSUMER"));
        EXPECT_TRUE((co_await client.ask("xinfo help")).starts_with("[XINFO CONSUMERS"));
        EXPECT_TRUE((co_await client.ask("OBJECT HELP")).contains("OBJECT IDLETIME"));
    });
}

TEST(Commands, SortReadsKeysOfAnyPartition) {
    expect_dialogue(
        {{"SADD s 1 2", "2"}, {"MSET w1 9 w2 8", "OK"}, {"SORT s BY w*", R"(["2", "1"])"}});
}

}  // namespace
}  // namespace distkv::resp
