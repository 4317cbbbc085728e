// Tests what the speed of light reveals about clocks and places.
#include "control/probes/light_watch.h"

#include <gtest/gtest.h>

#include "sim/one_node.h"

namespace distkv::control {
namespace {

constexpr NodeId kTokyo{2};
constexpr Duration kFloor = 50ms;

// Makes an answer that took half the round trip, from a wall clock that is `ahead` of ours.
LightWatch::Answer answer(World& world, Duration ahead, Duration round_trip = 140ms) {
    return {.from = kTokyo,
            .sent = world.wall_now() - round_trip / 2 + ahead,
            .round_trip = round_trip,
            .light_floor = kFloor};
}

void with_watch(const std::function<void(World&, LightWatch&)>& story) {
    EXPECT_TRUE(sim::run_on_one_node([&](World& world) -> Task<void> {
        LightWatch watch(world);
        story(world, watch);
        co_return;
    }));
}

TEST(LightWatch, CountsWhatOnlyAWrongClockExplains) {
    with_watch([](World& world, LightWatch& watch) {
        watch.take(answer(world, 0ms), {});
        watch.take(answer(world, -1h), {});  // This one seems late. The other node will notice.
        EXPECT_EQ(watch.counts().at(kTokyo).early, 0);
        watch.take(answer(world, 30ms), {});
        EXPECT_EQ(watch.counts().at(kTokyo).early, 1);
        EXPECT_EQ(watch.counts().at(kTokyo).proven, 0) << "two clocks that are right may do that";
        watch.take(answer(world, 2s), {kTokyo});
        EXPECT_EQ(watch.counts().at(kTokyo).checked, 4);
        EXPECT_EQ(watch.counts().at(kTokyo).proven, 1);
        EXPECT_TRUE(watch.misplaced().empty());
    });
}

TEST(LightWatch, ClocksAreNotBlamedForAPlaceOnTheMap) {
    with_watch([](World& world, LightWatch& watch) {
        watch.take(answer(world, 2s, 99ms), {});
        EXPECT_EQ(watch.misplaced(), std::set{kTokyo});
        EXPECT_TRUE(watch.counts().empty());
        watch.take(answer(world, 0s, 100ms), {});
        EXPECT_TRUE(watch.misplaced().empty());
        EXPECT_EQ(watch.counts().at(kTokyo).checked, 1);
    });
}

TEST(LightWatch, LightNeedsNoTimeWhereNobodyKnowsTheDistance) {
    directory::State nobody;
    EXPECT_EQ(light_floor(nobody, {1}, {2}), 0ns);
}

}  // namespace
}  // namespace distkv::control
