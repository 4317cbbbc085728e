// Tests lists where a comparison with Redis cannot: time and limits.
#include <gtest/gtest.h>

#include "commands/dialogue_test.h"

namespace distkv::commands {
namespace {

TEST(Lists, ARotatedListKeepsItsExpiryAndAnEmptiedOneLosesIt) {
    Client client;
    speak(client, {{"RPUSH l a", "1"},
                   {"EXPIRE l 100", "1"},
                   {"LMOVE l l LEFT RIGHT", "\"a\""},
                   {"TTL l", "100"}});
    const auto replies = client.run({{"LPOP", "l"}, {"RPUSH", "l", "b"}, {"TTL", "l"}});
    EXPECT_EQ(replies.at(0).text, "a");
    EXPECT_EQ(replies.at(1).integer, 1);
    EXPECT_EQ(replies.at(2).integer, -1);
}

// Each insertion goes between the two before it.
TEST(Lists, InsertionsInsideOfOneAnotherComeToALimit) {
    Client client;
    std::string answer = client.ask("RPUSH l first 0");
    int inserted = 0;
    for (; inserted < 2000 && !answer.starts_with("(error)"); ++inserted) {
        answer = client.ask((inserted % 2 == 0 ? "LINSERT l BEFORE " : "LINSERT l AFTER ") +
                            std::to_string(inserted) + " " + std::to_string(inserted + 1));
    }
    EXPECT_GT(inserted, 500);
    EXPECT_TRUE(answer.starts_with("(error) ERR too many insertions")) << answer;
    EXPECT_EQ(client.ask("RPUSH l last"), std::to_string(inserted + 2));
}

// Every change contains the long key, so a few removals fill an entry.
TEST(Lists, ATrimThatIsTooLargeChangesNothingButAllCanBeTrimmed) {
    Client client;
    const std::string key(60'000, 'k');
    std::string push = "RPUSH " + key;
    for (int i = 0; i < 200; ++i) {
        push += " v";
    }
    EXPECT_EQ(client.ask(push), "200");
    EXPECT_EQ(client.ask(push), "400");
    EXPECT_EQ(client.ask("LTRIM " + key + " 0 0"),
              "(error) ERR the request's changes do not fit in one log entry; split it");
    EXPECT_EQ(client.ask("LLEN " + key), "400");
    EXPECT_EQ(client.ask("LTRIM " + key + " 1 0"), "OK");
    EXPECT_EQ(client.ask("EXISTS " + key), "0");
}

}  // namespace
}  // namespace distkv::commands
