// What a comparison with Redis cannot judge of the commands on keys of any type.
#include <gtest/gtest.h>

#include "gateway/conversation_test.h"
#include "wire/resp_writer.h"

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
    const Dialogue kWritesAndReads = {
        {"INCRBY {t}a 7", "GET"},
        {"HSET {t}a f 1 g 2", "HGETALL"},
        {"SADD {t}a x y", "SMEMBERS"},
        {"PFADD {t}a x y", "PFCOUNT"},
        {"SORT {t}numbers GET # GET # STORE {t}a", "SORT"},
    };
    play([&](Stage& stage) -> Task<void> {
        Client client = co_await stage.connect();
        co_await client.ask("SADD {t}numbers 3 1 2");
        for (const auto& [write, read] : kWritesAndReads) {
            co_await client.ask("DEL {t}a");
            co_await client.ask(write);
            const std::string payload = co_await dump_of(client, "{t}a");
            EXPECT_EQ(co_await ask_in_words(client, {"RESTORE", "b", "0", payload, "REPLACE"}),
                      "OK");
            EXPECT_EQ(co_await client.ask(read + " b"), co_await client.ask(read + " {t}a"));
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
