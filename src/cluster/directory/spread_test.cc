// Tests which regions a keyspace gets if no user names them.
#include "directory/spread.h"

#include <gtest/gtest.h>

namespace distkv::directory {
namespace {

class SpreadTest : public testing::Test {
protected:
    static constexpr KeyspaceId kFirst{1};

    static MemberInfo info(std::uint64_t weight) {
        return {.endpoints = {.peer = "n:1", .resp = {}, .http = {}},
                .weight = weight,
                .software = "1",
                .feature_level = 1};
    }
    void apply(const Command& command) {
        const auto done = state.apply(command);
        ASSERT_TRUE(done.has_value()) << done.error().detail;
    }
    void found(std::uint64_t partitions) {
        apply(Bootstrap{.cluster = {7},
                        .name = "small",
                        .created = {1},
                        .feature_level = 1,
                        .region = "first",
                        .incarnation = {.bytes = {1}},
                        .info = info(100),
                        .partitions = partitions});
    }
    void join(const std::string& region, std::uint64_t weight = 100) {
        const NodeId node = state.cluster().next_node;
        apply(Join{{.bytes = {static_cast<std::uint8_t>(node.value)}}, region, info(weight), {1}});
        apply(Activate{node});
    }
    // Returns how many regions the keyspace has then.
    std::size_t spread() {
        if (const auto command = next_spread(state, kFirst)) {
            apply(*command);
        }
        return state.find(kFirst)->regions.size();
    }

    State state;
};

TEST_F(SpreadTest, OnlyRegionsThatTakeDataCount) {
    found(2);
    join("first");
    join("voter", 0);
    EXPECT_EQ(spread(), 0);
    join("third");
    EXPECT_EQ(spread(), 2);
    EXPECT_EQ(state.find(kFirst)->regions, (std::vector<RegionId>{{1}, {3}}));
    EXPECT_EQ(state.find(kFirst)->level, model::Level::kSession);
    EXPECT_EQ(next_spread(state, kFirst), std::nullopt);
}

TEST_F(SpreadTest, WhatIsNamedStays) {
    found(2);
    join("second");
    const SetRegions planned_before = next_spread(state, kFirst).value();
    apply(set_policy(kFirst, *state.find(kFirst), &Policy::level_is_named, true));
    apply(planned_before);
    EXPECT_EQ(state.find(kFirst)->level, model::Level::kStrong);
    join("third");
    const SetRegions late = next_spread(state, kFirst).value();
    apply(SetRegions{kFirst, 2, {{1}, {2}}});
    EXPECT_FALSE(state.apply(late).has_value());
    EXPECT_EQ(spread(), 2);
}

TEST_F(SpreadTest, WithoutRoomItStaysAtHome) {
    found(8192);
    join("second");
    EXPECT_EQ(spread(), 1);
    EXPECT_EQ(next_spread(state, kFirst), std::nullopt);
}

}  // namespace
}  // namespace distkv::directory
