// Tests which regions a keyspace gets if no user names them.
#include "directory/spread.h"

#include <gtest/gtest.h>

#include "directory/history_test.h"

namespace distkv::directory::test {
namespace {

class SpreadTest : public testing::Test {
protected:
    static constexpr KeyspaceId kFirst{1};

    void found(std::uint64_t partitions) { state = cluster_of(1, partitions); }
    void join(const std::string& region, std::uint64_t weight = 100) {
        Join command = join_of(state.cluster().next_node.value, region);
        command.info.weight = weight;
        done(state, StartServing{done(state, command).node});
    }
    // Returns how many regions the keyspace has then.
    std::size_t spread() {
        if (const auto command = next_spread(state, kFirst)) {
            done(state, *command);
        }
        return state.find(kFirst)->regions.size();
    }

    State state;
};

TEST_F(SpreadTest, OnlyRegionsThatTakeDataCount) {
    found(2);
    join("home");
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
    done(state, set_policy(kFirst, *state.find(kFirst), &Policy::level_is_named, true));
    done(state, planned_before);
    EXPECT_EQ(state.find(kFirst)->level, model::Level::kStrong);
    join("third");
    const SetRegions late = next_spread(state, kFirst).value();
    done(state, SetRegions{kFirst, 2, {{1}, {2}}});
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
}  // namespace distkv::directory::test
