#include "node/places/home_chooser.h"

#include <gtest/gtest.h>

namespace distkv::node {
namespace {

using model::RegionId;

constexpr RegionId kEast{1};
constexpr RegionId kWest{2};

// Both regions keep up, and are 80 ms apart. It begins at midnight.
struct SunDay {
    // Returns how long it took until a move was due; nullopt if none was.
    std::optional<Duration> wait(Duration longest) {
        for (Duration waited{}; waited <= longest; waited += 1s) {
            if (const auto to = chooser.look(keyspace, seen)) {
                EXPECT_NE(*to, keyspace.regions.front());
                std::ranges::reverse(keyspace.regions);
                keyspace.sun_moved = seen.wall;
                return waited;
            }
            seen.now += 1s;
            seen.wall = seen.wall.ahead_by(1s);
        }
        return std::nullopt;
    }

    directory::Keyspace keyspace{.regions = {kEast, kWest}};
    SunObservation seen{.wall = Hlc::at(WallTime(20'000 * 24h)),
                        .keeping_up = {kEast, kWest},
                        .round_trips_us = {{{kEast, kWest}, 80'000}}};
    HomeChooser chooser;
};

TEST(HomeChooser, TheLastStopOfTheDayLastsPastMidnight) {
    SunDay day;
    day.keyspace.sun.schedule = {{60, kEast}, {120, kWest}};
    EXPECT_EQ(day.wait(3h), 5min);
    EXPECT_EQ(day.wait(3h), 55min);
    EXPECT_EQ(day.wait(3h), 60min);
}

TEST(HomeChooser, ARegionThatWasMissingBeginsAgain) {
    SunDay day;
    day.keyspace.sun.schedule = {{0, kWest}};
    EXPECT_FALSE(day.wait(4min));
    day.seen.keeping_up = {kEast};
    EXPECT_FALSE(day.wait(10s));
    day.seen.keeping_up = {kEast, kWest};
    EXPECT_EQ(day.wait(1h), 5min);
}

TEST(HomeChooser, LoadMustSaveEnoughForLongEnough) {
    SunDay day;
    day.keyspace.sun.follows_load = true;
    EXPECT_FALSE(day.wait(10min));
    day.seen.writes_per_s = {{kEast, 75}, {kWest, 100}};
    EXPECT_FALSE(day.wait(10min));
    day.seen.writes_per_s[kEast] = 65;
    EXPECT_EQ(day.wait(10min), 5min + 30s) << "the last minute's writes count together";
}

TEST(HomeChooser, GapsInTheSampleDoNotRestartThePatience) {
    SunDay day;
    day.keyspace.sun.follows_load = true;
    for (int i = 0; i < 32; ++i) {
        day.seen.writes_per_s = {{kWest, i % 3 == 0 ? 20 : 0}};
        day.wait(9s);
    }
    EXPECT_EQ(day.keyspace.regions.front(), kWest);
}

TEST(HomeChooser, ANewLeaderRestsAfterTheLastMoveToo) {
    SunDay day;
    day.keyspace.sun.follows_load = true;
    day.seen.writes_per_s = {{kWest, 100}};
    EXPECT_EQ(day.wait(10min), 5min);
    day.chooser = {};
    day.seen.writes_per_s = {{kEast, 100}};
    EXPECT_EQ(day.wait(2h), 1h);
}

}  // namespace
}  // namespace distkv::node
