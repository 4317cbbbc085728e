// Tests that writes stop when the disk is full, and resume when it has room.
#include "node/room.h"

#include <gtest/gtest.h>

#include "sim/one_node.h"

namespace distkv::node {
namespace {

TEST(RoomWatch, WritesStopWhileTheDiskIsFull) {
    std::vector<std::pair<std::int64_t, bool>> changes;  // After how many seconds.
    sim::Planet planet(sim::one_calm_node(20s), [&](World& world) -> Task<void> {
        bool there_was = true;
        RoomWatch room(world, 1000, [&](Room there) {
            const bool there_is = there == Room::kEnough;
            if (there_is != there_was) {
                const auto at = world.mono_now().time_since_epoch();
                changes.emplace_back(at / 1s, there_is);
            }
            there_was = there_is;
            EXPECT_EQ(room.is_short(), !there_is);
        });
        co_await room.run();
    });
    sim::DiskImage& disk = planet.node({1}).disk();
    planet.stage().events.schedule_in(5500ms, [&disk] { disk.set_full(true); });
    planet.stage().events.schedule_in(9500ms, [&disk] { disk.set_full(false); });
    planet.run();
    ASSERT_EQ(changes.size(), 2U);
    EXPECT_FALSE(changes.at(0).second);
    EXPECT_TRUE(changes.at(1).second);
    EXPECT_EQ(changes.at(1).first - changes.at(0).first, 4);
}

}  // namespace
}  // namespace distkv::node
