// Tests sorted sets where a comparison with Redis cannot: cursors, randomness and our differences.

#include <gtest/gtest.h>

#include "commands/dialogue_test.h"

namespace distkv::commands {
namespace {

using wire::RespValue;

// All scores are equal, so a score could not be the cursor.
std::string adding(const std::string& suffix, int first, int step) {
    std::string line = "ZADD z";
    for (int i = first; i < 2000; i += step) {
        line += " 0 member-" + std::to_string(i) + suffix;
    }
    return line;
}

// Scans for the members that end in "stays". `meanwhile` gives a command to run after each page.
std::multiset<std::string> scan(Client& client, std::string (*meanwhile)(int page)) {
    std::multiset<std::string> seen;
    std::string cursor = "0";
    int pages = 0;
    do {
        const RespValue page = client.value("ZSCAN z " + cursor + " MATCH *stays");
        cursor = page.items.at(0).text;
        for (std::size_t i = 0; i < page.items.at(1).items.size(); i += 2) {
            seen.insert(page.items[1].items[i].text);
        }
        client.ask(meanwhile(++pages));
    } while (cursor != "0");
    EXPECT_GT(pages, 10);
    return seen;
}

// Debian's Redis 7.0 lacks WITHSCORE, but clients send it to a server that reports 7.2.
TEST(SortedSets, RanksComeWithScores) {
    Client client;
    speak(client, {{"ZADD z 1.5 a 2 b", "2"},
                   {"ZRANK z b WITHSCORE", R"([1, "2"])"},
                   {"ZREVRANK z a withscore", R"([1, "1.5"])"},
                   {"ZRANK z c WITHSCORE", "(nil)"},
                   {"ZRANK z a WITHSCORES", "(error) ERR syntax error"}});
}

TEST(SortedSets, AScanShowsWhatStaysOnceWhileLeavesSplit) {
    Client client;
    client.ask(adding("stays", 1000, 2) + adding("too", 1001, 20).substr(6));
    const auto seen = scan(client, [](int page) {
        return page < 10 ? adding("new", 1000 + page, 10) : "ZREM z member-1001new";
    });
    EXPECT_EQ(seen.size(), 500U);
    EXPECT_EQ(std::set(seen.begin(), seen.end()).size(), 500U);
}

TEST(SortedSets, AScanBeginsAnewWhenItsLeafIsGone) {
    Client client;
    client.ask(adding("goes", 1000, 1));
    client.ask(adding("stays", 1500, 1) + " 0 it-stays");
    client.ask(adding("too", 1900, 1));  // So that it does not become small.
    const auto seen = scan(client, [](int page) -> std::string {
        return page == 3 ? "ZREMRANGEBYLEX z [member (member-1500" : "PING";
    });
    EXPECT_EQ(seen.count("it-stays"), 2U);
    EXPECT_EQ(seen.size(), 502U);
}

TEST(SortedSets, RandomMembersComeWithTheirScores) {
    expect_dialogue({{"ZADD z 2.5 a", "1"},
                     {"ZRANDMEMBER z 3 WITHSCORES", R"(["a", "2.5"])"},
                     {"ZRANDMEMBER z -2 WITHSCORES", R"(["a", "2.5", "a", "2.5"])"}});
}

TEST(SortedSets, RangesOfNamesWorkWhereScoresDiffer) {
    expect_dialogue({{"ZADD z 1 a 2 b 3 c 4 d", "4"},
                     {"ZREMRANGEBYLEX z [x +", "0"},
                     {"ZRANGEBYLEX z [b [c", R"(["b", "c"])"},
                     {"ZREVRANGEBYLEX z (d [b", R"(["c", "b"])"},
                     {"ZREMRANGEBYLEX z (a (d", "2"},
                     {"ZRANGE z 0 -1", R"(["a", "d"])"}});
}

}  // namespace
}  // namespace distkv::commands
