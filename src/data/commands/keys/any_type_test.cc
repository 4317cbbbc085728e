// Tests the commands on keys of any type, where a comparison with Redis cannot.
#include <gtest/gtest.h>

#include "gateway/conversation_test.h"
#include "wire/resp/resp_writer.h"

namespace distkv::gateway {
namespace {

using world::Task;
using namespace std::chrono_literals;

Task<std::string> dump_of(Client& client, std::string key) {
    co_await client.send("DUMP " + key + "\r\n");
    co_return (co_await client.value()).text;
}

Task<std::string> ask_in_words(Client& client, std::vector<std::string> words) {
    base::Bytes request;
    wire::RespWriter out(request);
    out.array(words.size());
    for (const std::string& word : words) {
        out.bulk(word);
    }
    co_await client.send(request);
    co_return co_await client.reply();
}

TEST(AnyType, ARestoredKeyReadsAsTheDumpedOne) {
    const std::array<std::string, 3> kTable[] = {
        // A write, then a read as its words before and after the key.
        {"INCRBY a 7", "GET", ""},
        {"PFADD a x y", "PFCOUNT", ""},
        {"HSET a f 1 g 2", "HGETALL", ""},
        {"SADD a x y", "SMEMBERS", ""},
        {"RPUSH a x y x", "LRANGE", " 0 -1"},
        {"ZADD a 0.1 x -inf y", "ZRANGE", " 0 -1 WITHSCORES"},
        {"XADD a 1-1 f v", "XRANGE", " - +"},
        {"XGROUP CREATE a readers 5 MKSTREAM", "XINFO GROUPS", ""},
    };
    play([&](Stage& stage) -> Task<void> {
        Client client = co_await stage.connect();
        for (const auto& [write, read, rest] : kTable) {
            co_await client.ask("DEL a");
            co_await client.ask(write);
            const std::string payload = co_await dump_of(client, "a");
            EXPECT_EQ(co_await ask_in_words(client, {"RESTORE", "b", "0", payload, "REPLACE"}),
                      "OK");
            EXPECT_EQ(co_await client.ask(read + " b" + rest),
                      co_await client.ask(read + " a" + rest));
            EXPECT_EQ(co_await dump_of(client, "b"), payload);
        }
    });
}

TEST(AnyType, RestoreSetsTheExpiry) {
    play([](Stage& stage) -> Task<void> {
        Client client = co_await stage.connect();
        co_await client.ask("HSET a f v");
        const std::string payload = co_await dump_of(client, "a");
        co_await ask_in_words(client, {"RESTORE", "b", "100000", payload});
        EXPECT_EQ(co_await client.ask("TTL b"), "100");
        co_await ask_in_words(client, {"RESTORE", "b", "0", payload, "REPLACE"});
        EXPECT_EQ(co_await client.ask("TTL b"), "-1");
        co_await ask_in_words(client, {"RESTORE", "c", "9999999999999", payload, "ABSTTL"});
        EXPECT_EQ(co_await client.ask("PEXPIRETIME c"), "9999999999999");
        co_await ask_in_words(client, {"RESTORE", "c", "1", payload, "ABSTTL", "REPLACE"});
        EXPECT_EQ(co_await client.ask("EXISTS c"), "0");
    });
}

TEST(AnyType, ObjectAndMemoryTellAboutAKey) {
    play([](Stage& stage) -> Task<void> {
        Client client = co_await stage.connect();
        const std::string large(10'000, 'x');
        co_await client.ask("HSET h a " + large + " b " + large + " c " + large);
        co_await stage.world.sleep_for(5s);
        EXPECT_NEAR(std::stoi(co_await client.ask("MEMORY USAGE h SAMPLES 1")), 30'000, 500);
        co_await speak(client, {{"OBJECT IDLETIME h", "5"},
                                {"OBJECT ENCODING h", "\"hashtable\""},
                                {"MSET number 12 text twelve", "OK"},
                                {"OBJECT ENCODING number", "\"int\""},
                                {"OBJECT ENCODING text", "\"embstr\""}});
        EXPECT_TRUE((co_await client.ask("OBJECT HELP")).contains("OBJECT IDLETIME"));
    });
}

TEST(AnyType, WhatCannotBeDoneIsSaid) {
    std::string gets;
    for (int i = 0; i < 2000; ++i) {
        gets += " GET {t}*";
    }
    expect_dialogue({
        {"COPY {t}a {t}b DB 1",
         "(error) ERR COPY stays in its database; use DUMP and RESTORE to reach another"},
        {"SADD {t}s 1", "1"},
        {"SORT {t}s BY {b}*", "(error) " + std::string(model::kCrossSlot)},
        {"SET {t}1 " + std::string(60'000, 'x'), "OK"},
        {"SORT {t}s" + gets, "(error) ERR the patterns of SORT name too many bytes"},
    });
}

}  // namespace
}  // namespace distkv::gateway
