// Tests hashes and sets where a comparison with Redis cannot: cursors, randomness and limits.
#include "commands/collections/collection.h"

#include <gtest/gtest.h>

#include "commands/dialogue_test.h"

namespace distkv::commands {
namespace {

using wire::RespValue;

// " f0 v f1 v ..."
std::string numbered(const std::string& stem, int count, const std::string& behind = "") {
    std::string words;
    for (int i = 0; i < count; ++i) {
        words += " " + stem + std::to_string(i) + behind;
    }
    return words;
}

const std::string kTooMany =
    "(error) ERR the request visits more than 250000 elements; ask for a range, or scan";

TEST(Hashes, AScanShowsWhatStaysOnceWhileOtherFieldsComeAndGo) {
    Client client;
    client.ask("HSET h" + numbered("stays", 500, " v") + numbered("goes", 500, " v"));
    std::multiset<std::string> seen;
    std::string cursor = "0";
    int pages = 0;
    do {
        const RespValue page = client.value("HSCAN h " + cursor + " MATCH s*");
        cursor = page.items.at(0).text;
        for (const RespValue& item : page.items.at(1).items) {
            seen.insert(item.text);
        }
        const std::string round = std::to_string(++pages);
        client.ask("HDEL h" + numbered("goes" + round, 10));
        client.ask("HSET h" + numbered("new" + round + "-", 5, " v"));
    } while (cursor != "0");
    EXPECT_GT(pages, 50);
    EXPECT_EQ(seen.count("v"), 500U);
    EXPECT_EQ(seen.size(), 1000U);
    EXPECT_EQ(std::set(seen.begin(), seen.end()).size(), 501U);
}

TEST(Hashes, APageDoesNotEndBetweenEqualHashes) {
    std::map<std::uint32_t, std::string> names;
    std::string name = "0";
    for (int i = 1; names.emplace(hash_of_element(name), name).second; ++i) {
        name = std::to_string(i);
    }
    const auto [one, other] = std::minmax(name, names.at(hash_of_element(name)));
    const std::string value(kSmallBytesMax / 2, 'v');
    expect_dialogue({
        {"HSET h " + one + " " + value, "1"},
        {"HSET h " + other + " " + value, "1"},
        {"HSCAN h 0 COUNT 1 MATCH " + other, R"(["0", [")" + other + R"(", ")" + value + R"("]])"},
        {"HSCAN h 18446744073709551615", "(error) ERR invalid cursor"},
    });
}

TEST(Hashes, ASmallOneKeepsTheOrderOfCreation) {
    expect_dialogue({
        {"HSET h z 1 y 2 x 3 w 4", "4"},
        {"HSET h y 5 a 6", "1"},
        {"HDEL h z", "1"},
        {"HINCRBY h z 7", "7"},
        {"HKEYS h", R"(["y", "x", "w", "a", "z"])"},
        {"HSCAN h 0 COUNT 1", R"(["0", ["y", "5", "x", "3", "w", "4", "a", "6", "z", "7"]])"},
    });
}

// By the number of its fields, or by a value that grows.
TEST(Hashes, OneThatOutgrowsItsOrderKeepsItsFields) {
    const std::string value(kSmallBytesMax - 1000, 'v');
    for (const std::string& growth :
         {"HSET h" + numbered("more", 20, " v"), "HSET h f7 " + value}) {
        Client client;
        client.ask("HSET h" + numbered("f", 500, " v"));
        EXPECT_EQ(client.value("HSCAN h 0").items.at(0).text, "0");
        client.ask(growth);
        EXPECT_NE(client.value("HSCAN h 0").items.at(0).text, "0");
        client.ask("HDEL h" + numbered("more", 20));
        speak(client, {{"HSET h last v", "1"},
                       {"HDEL h" + numbered("f", 500), "500"},
                       {"HGETALL h", R"(["last", "v"])"}});
    }
}

TEST(Hashes, RandomFieldsAreEquallyLikely) {
    Client client;
    client.ask("HSET h" + numbered("a-field-with-a-long-name-", 50, " v"));
    for (const std::string count : {"20", "-20"}) {
        std::map<std::string, int> times;
        bool repeated = false;
        for (int i = 0; i < 500; ++i) {
            const RespValue picks = client.value("HRANDFIELD h " + count);
            std::set<std::string> different;
            for (const RespValue& field : picks.items) {
                ++times[field.text];
                repeated = !different.insert(field.text).second || repeated;
            }
        }
        EXPECT_EQ(repeated, count == "-20");
        EXPECT_EQ(times.size(), 50U);
        for (const auto& [field, picked] : times) {
            EXPECT_NEAR(picked, 200, 70) << field;
        }
    }
}

TEST(Hashes, AFewWordsCannotAskForEndlessWork) {
    const std::string large(60'000, 'x');
    expect_dialogue({
        {"HSET h f " + large, "1"},
        {"HSET long " + large + " v", "1"},
        {"HRANDFIELD h -9223372036854775807", kTooMany},
        {"HRANDFIELD long -200000", "(error) ERR the reply is too long"},
        {"HSCAN long 0 MATCH " + large.substr(30'000) + "*y", kTooMany},
        {"HRANDFIELD h -200000 WITHVALUES",
         "(error) ERR the reply is longer than 16777216 bytes; ask for a range, or scan"},
    });
}

TEST(Sets, ASmallOneOfIntegersIsSorted) {
    expect_dialogue({
        {"SADD s 10 -3 9 200 0", "5"},
        {"SMEMBERS s", R"(["-3", "0", "9", "10", "200"])"},
        {"SUNION s", R"(["-3", "0", "9", "10", "200"])"},
        {"SSCAN s 0 COUNT 1", R"(["0", ["-3", "0", "9", "10", "200"]])"},
    });
}

TEST(Sets, PopsTakeEachMemberOnce) {
    Client client;
    client.ask("SADD s" + numbered("member", 400));
    std::set<std::string> popped;
    for (int i = 0; i < 50; ++i) {
        popped.insert(client.value("SPOP s").text);
        const RespValue several = client.value("SPOP s 7");
        for (const RespValue& member : several.items) {
            popped.insert(member.text);
        }
    }
    EXPECT_EQ(popped.size(), 400U);
    EXPECT_EQ(client.ask("EXISTS s"), "0");
}

// Thirty walks over the large set would exceed the limit of a request.
TEST(Sets, AnIntersectionWalksNoMoreThanItNeeds) {
    std::string thirty_times;
    for (int i = 0; i < 30; ++i) {
        thirty_times += " {t}large";
    }
    expect_dialogue({
        {"SADD {t}large" + numbered("", 10'000), "10000"},
        {"SADD {t}small 7 x", "2"},
        {"SINTER" + thirty_times + " {t}small", R"(["7"])"},
        {"SINTERCARD 30" + thirty_times + " LIMIT 5", "5"},
        {"SINTERCARD 30" + thirty_times, kTooMany},
    });
}

}  // namespace
}  // namespace distkv::commands
