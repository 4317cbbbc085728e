// Tests the commands on keys of any type, where a comparison with Redis cannot.
#include <gtest/gtest.h>

#include "commands/dialogue_test.h"

namespace distkv::commands {
namespace {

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
    Client client;
    for (const auto& [write, read, rest] : kTable) {
        client.ask("DEL a");
        client.ask(write);
        const std::string payload = client.value("DUMP a").text;
        EXPECT_EQ(client.ask_in_words({"RESTORE", "b", "0", payload, "REPLACE"}), "OK");
        EXPECT_EQ(client.ask(read + " b" + rest), client.ask(read + " a" + rest));
        EXPECT_EQ(client.value("DUMP b").text, payload);
    }
}

TEST(AnyType, RestoreSetsTheExpiry) {
    Client client;
    client.ask("HSET a f v");
    const std::string payload = client.value("DUMP a").text;
    client.ask_in_words({"RESTORE", "b", "100000", payload});
    EXPECT_EQ(client.ask("TTL b"), "100");
    client.ask_in_words({"RESTORE", "b", "0", payload, "REPLACE"});
    EXPECT_EQ(client.ask("TTL b"), "-1");
    client.ask_in_words({"RESTORE", "c", "9999999999999", payload, "ABSTTL"});
    EXPECT_EQ(client.ask("PEXPIRETIME c"), "9999999999999");
    client.ask_in_words({"RESTORE", "c", "1", payload, "ABSTTL", "REPLACE"});
    EXPECT_EQ(client.ask("EXISTS c"), "0");
}

TEST(AnyType, ObjectAndMemoryTellAboutAKey) {
    Client client;
    const std::string large(10'000, 'x');
    client.ask("HSET h a " + large + " b " + large + " c " + large);
    client.wait(5s);
    EXPECT_NEAR(std::stoi(client.ask("MEMORY USAGE h SAMPLES 1")), 30'000, 500);
    speak(client, {{"OBJECT IDLETIME h", "5"},
                   {"OBJECT ENCODING h", "\"hashtable\""},
                   {"MSET number 12 text twelve", "OK"},
                   {"OBJECT ENCODING number", "\"int\""},
                   {"OBJECT ENCODING text", "\"embstr\""}});
}

TEST(AnyType, WhatCannotBeDoneIsSaid) {
    std::string gets;
    for (int i = 0; i < 2000; ++i) {
        gets += " GET {t}*";
    }
    expect_dialogue({
        {"COPY {t}a {t}b DB 1",
         "(error) ERR COPY to another database is not supported; use DUMP and RESTORE"},
        {"SADD {t}s 1", "1"},
        {"SET {t}1 " + std::string(60'000, 'x'), "OK"},
        {"SORT {t}s" + gets, "(error) ERR the BY and GET patterns of SORT read too many bytes"},
    });
}

}  // namespace
}  // namespace distkv::commands
