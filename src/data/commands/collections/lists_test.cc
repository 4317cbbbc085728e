// Tests lists where a comparison with Redis cannot: time and limits.

#include <gtest/gtest.h>

#include "base/rng.h"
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

// A list "l" and a sorted set "z" that have the same values in the same order. A twin gets the same
// sorted set, but removes members by their names, as release 1.0 did.
class RemovedRanges : public testing::TestWithParam<bool> {
protected:
    RemovedRanges() { client_.is_large = twin_.is_large = sets_.is_large = GetParam(); }

    void push(std::uint64_t count) {
        const bool is_left = rng_.below(2) == 0;
        Client::Words values{is_left ? "LPUSH" : "RPUSH", "l"};
        Client::Words members{"ZADD", "z"};
        for (; count > 0; --count) {
            const std::string score = std::to_string(is_left ? -++pushed_ : ++pushed_);
            const std::string value = std::string(rng_.below(4) * 30, 'v') + score;
            is_left ? model_.push_front(value) : model_.push_back(value);
            values.push_back(value);
            members.insert(members.end(), {score, value});
        }
        client_.run({values});
        sets_.run({members});
        twin_.run({members});
    }

    // At least one element stays, because removing all of them deletes the key instead.
    void remove() {
        const std::uint64_t way = rng_.below(3);
        const std::uint64_t count = 1 + rng_.below(std::min<std::size_t>(model_.size() - 1, 900));
        const std::uint64_t left = way == 0 ? count : way == 1 ? 0 : rng_.below(count + 1);
        const std::string n = std::to_string(count);
        const std::string first = std::to_string(left);
        const std::string last = std::to_string(model_.size() - (count - left) - 1);
        client_.run({way == 2 ? Client::Words{"LTRIM", "l", first, last}
                              : Client::Words{way == 0 ? "LPOP" : "RPOP", "l", n}});
        const std::string behind = std::to_string(model_.size() - (count - left));
        sets_.run({{"ZREMRANGEBYRANK", "z", behind, "-1"}});
        sets_.run({{"ZPOPMIN", "z", first}});
        remove_by_name(model_.size() - (count - left), count - left);
        remove_by_name(0, left);
    }

    void remove_by_name(std::ptrdiff_t from, std::ptrdiff_t count) {
        Client::Words members{"ZREM", "z", "none"};
        members.insert(members.end(), model_.begin() + from, model_.begin() + from + count);
        twin_.run({members});
        model_.erase(model_.begin() + from, model_.begin() + from + count);
    }

    bool agrees(const wire::RespValue& all) {
        return std::ranges::equal(all.items, model_, {}, &wire::RespValue::text);
    }

    base::Rng rng_{1};
    std::deque<std::string> model_;
    int pushed_ = 0;
    Client client_;
    Client sets_;
    Client twin_;
};

TEST_P(RemovedRanges, AgreeWithAModelAndAreLoggedAsSingleRemovals) {
    for (int round = 0; round < 40; ++round) {
        while (model_.size() < 2 || rng_.below(2) == 0) {
            push(1 + rng_.below(600));
        }
        remove();
        ASSERT_TRUE(agrees(client_.value("LRANGE l 0 -1"))) << round;
        ASSERT_TRUE(agrees(sets_.value("ZRANGE z 0 -1"))) << round;
        ASSERT_TRUE(agrees(twin_.value("ZRANGE z 0 -1"))) << round;
        ASSERT_TRUE(sets_.logged() == twin_.logged()) << round;
    }
    EXPECT_TRUE(agrees(client_.value("LPOP l 100000")));
    EXPECT_EQ(client_.rows(), 0U);
}

INSTANTIATE_TEST_SUITE_P(SmallAndLarge, RemovedRanges, testing::Bool());

}  // namespace
}  // namespace distkv::commands
