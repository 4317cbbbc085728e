// Tests which time the nodes agree on when some start with a wrong clock.
#include "time/agreed_time.h"

#include <gtest/gtest.h>

namespace distkv::time {
namespace {

constexpr Duration kGood = 250ms;

// A node's wall clock and the time that it uses, both as offsets from the true time.
struct Node {
    Duration wall{};
    Duration goes_by{};
    Standing standing = Standing::kAsks;
};
constexpr Node asks(Duration wall) {
    return {wall, wall, Standing::kAsks};
}
constexpr Node agreed(Duration wall, Duration time = {}) {
    return {wall, time, Standing::kAgreed};
}
constexpr Node alone(Duration wall, Duration time) {
    return {wall, time, Standing::kAlone};
}

// Returns the time that the first node uses, as an offset from the true time. Returns nullopt if it
// does not know the time yet.
std::optional<Duration> time_of_first(const std::vector<Node>& nodes, Hearing hearing = {}) {
    std::vector<ToldClock> told;
    for (const Node& node : nodes) {
        const Duration wall = node.wall - nodes.front().wall;
        told.push_back({.node = {told.size() + 1},
                        .wall = {wall, wall},
                        .goes_by = node.goes_by - node.wall,
                        .standing = node.standing});
    }
    hearing.good = kGood;
    hearing.clocks = std::max(hearing.clocks, nodes.size());
    hearing.all_heard = hearing.all_heard || told.size() == hearing.clocks;
    const auto agreed = agree_on_time(told, hearing);
    return agreed ? std::optional(agreed->middle() + nodes.front().wall) : std::nullopt;
}

TEST(AgreedTime, WhoStartsWithAWrongClockGoesByTheOthers) {
    EXPECT_EQ(time_of_first({asks(1h), agreed({}), agreed({})}), 0s);
    EXPECT_EQ(time_of_first({asks(-1h), agreed({}), agreed({})}), 0s);
    EXPECT_EQ(time_of_first({asks(1h), agreed({})}, {.clocks = 3}), 0s) << "one is enough";
}

TEST(AgreedTime, TwoOfThreeMayComeBackWithTheSameWrongTime) {
    EXPECT_EQ(time_of_first({asks(1h), agreed({}), agreed(1h, 0s)}), 0s);
    EXPECT_EQ(time_of_first({asks(1h), agreed(1h, 0s)}, {.clocks = 3}), 0s) << "nor is one silent";
    EXPECT_EQ(time_of_first({agreed({}), agreed(1h, 0s), asks(1h)}), 0s);
    EXPECT_EQ(time_of_first({asks({}), agreed(1h, 0s), agreed(1h, 0s)}), 0s) << "the right one";
}

TEST(AgreedTime, AllThatStartTogetherGoByTheMajority) {
    EXPECT_EQ(time_of_first({asks(1h), asks({}), asks({})}), 0s);
    EXPECT_EQ(time_of_first({asks({}), asks({}), asks(1h)}), 0s);
    EXPECT_EQ(time_of_first({asks(1h), asks(1h)}, {.clocks = 3}), std::nullopt)
        << "the third may know better";
}

TEST(AgreedTime, WhereTooFewAgreeWhoStartsYields) {
    EXPECT_EQ(time_of_first({asks(1h), alone({}, {})}), 0s);
    EXPECT_EQ(time_of_first({asks(-1h), alone({}, {})}), 0s);
    EXPECT_EQ(time_of_first({alone({}, {}), asks(-1h)}), 0s);
    EXPECT_EQ(time_of_first({asks({}), alone(1h, 1h)}), 1h) << "who founded was wrong,";
    EXPECT_EQ(time_of_first({asks({}), alone(1h, 1h), alone({}, 1h)}), 0s) << "until two know it";
}

TEST(AgreedTime, WhereNobodyServesTheEarliestCounts) {
    const Hearing heard{.clocks = 2, .decides = true};
    EXPECT_EQ(time_of_first({asks(1h), asks({})}, heard), 0s);
    EXPECT_EQ(time_of_first({asks({}), asks(1h)}, heard), 0s);
    EXPECT_EQ(time_of_first({asks({}), asks(1h)}, {.clocks = 3, .all_heard = true}), std::nullopt)
        << "these may not decide";
}

TEST(AgreedTime, ANodeThatDecidesAloneTrustsItsWallOnlyAfterAShortStop) {
    const Hearing heard{.clocks = 3, .all_heard = true, .decides = true};
    EXPECT_EQ(time_of_first({{0s, -5s}}, heard), 0s);
    EXPECT_EQ(time_of_first({{1h, -5s}}, heard), std::nullopt);
}

// Found by `distkv sim cluster --seed 1222`.
TEST(AgreedTime, AWallBehindWhatWasStampedDoesNotCount) {
    const Hearing heard{.clocks = 3, .all_heard = true, .decides = true};
    EXPECT_EQ(time_of_first({{0s, 2s}, {-1h, -5s}}, heard), 0s);
    EXPECT_EQ(time_of_first({{-1h, -5s}, {0s, 2s}}, heard), 0s);
    EXPECT_EQ(time_of_first({{0s, 2s}, {1h, 2s}}, heard), 0s) << "ceilings lie a little ahead";
    EXPECT_EQ(time_of_first({{0s, -5s}, {1h, 1h}}, heard), 0s) << "only one had stamped ahead";
    EXPECT_EQ(time_of_first({{0s, 2h}, {1h, 2h}}, heard), 0s) << "no wall is left";
    EXPECT_EQ(time_of_first({{0s, 52s}, {1h, 52s}}, heard), 0s) << "the other is far ahead";
}

// A cluster was founded with a wrong date; its clocks are repaired one by one.
TEST(AgreedTime, WhenNearlyAllWallsAgreeTheyAreRight) {
    EXPECT_EQ(time_of_first({agreed({}, -1h), agreed(-1h, -1h), agreed(-1h, -1h)}), -1h);
    EXPECT_EQ(time_of_first({agreed({}, -1h), agreed({}, -1h), agreed(-1h, -1h)}), -1h);
    EXPECT_EQ(time_of_first({agreed({}, -1h), agreed({}, -1h), agreed({}, -1h)}), 0s);
}

TEST(AgreedTime, OneAloneHasNobodyToAsk) {
    EXPECT_EQ(time_of_first({asks(1h)}), 1h);
    EXPECT_EQ(time_of_first({asks(1h)}, {.clocks = 3}), std::nullopt);
}

}  // namespace
}  // namespace distkv::time
