// The clock of a node that starts again and again.
#include "clock/durable_clock.h"

#include <gtest/gtest.h>

#include "sim/one_node.h"
#include "world/scope.h"

namespace distkv::clock {
namespace {

// Runs one life of the node: it starts, learns from its peers that its wall clock is `wall_ahead`
// ahead, and stamps once.
Task<Hlc> live(World& world, Duration wall_ahead, std::set<std::uint64_t>& lives) {
    CeilingFile file(world, "clock");
    const auto floor = co_await file.load();
    DurableClock clock(world, std::move(file), *floor, 500ms);
    EXPECT_TRUE(lives.insert(clock.incarnation()).second);
    co_await clock.catch_up();
    clock.ask_first();
    world::Scope scope(world.scheduler());
    scope.spawn("keep", clock.keep());
    co_await world.sleep_for(50ms);
    EXPECT_FALSE(clock.stamp_now());
    clock.use_cluster_time(time::Standing::kAgreed, wall_ahead);
    const auto stamp = co_await clock.stamp();
    EXPECT_TRUE(stamp.has_value());
    co_return stamp.value_or(Hlc{});
}

TEST(DurableClock, StampsDoNotRunAheadHoweverOftenItStarts) {
    for (const Duration wall_ahead : {0s, 3600s}) {
        EXPECT_TRUE(sim::run_on_one_node([&](World& world) -> Task<void> {
            Hlc last;
            std::set<std::uint64_t> lives;
            for (int n = 0; n < 20; ++n) {
                const Hlc stamp = co_await live(world, wall_ahead, lives);
                EXPECT_GT(stamp, last);
                EXPECT_LT(stamp.physical() - (world.wall_now() - wall_ahead), 10ms);
                last = stamp;
            }
        }));
    }
}

// A node may be restarted before it has heard from any other.
TEST(DurableClock, EachStartIsAnotherIncarnation) {
    EXPECT_TRUE(sim::run_on_one_node([&](World& world) -> Task<void> {
        std::set<std::uint64_t> lives;
        for (int n = 0; n < 5; ++n) {
            CeilingFile file(world, "clock");
            const auto floor = co_await file.load();
            DurableClock clock(world, std::move(file), *floor, 500ms);
            EXPECT_TRUE(lives.insert(clock.incarnation()).second);
            clock.ask_first();
            world::Scope scope(world.scheduler());
            scope.spawn("keep", clock.keep());
            co_await world.sleep_for(50ms);
        }
    }));
}

TEST(DurableClock, AfterARestTheNextStartNeedNotWait) {
    EXPECT_TRUE(sim::run_on_one_node([&](World& world) -> Task<void> {
        Hlc last;
        for (int n = 0; n < 5; ++n) {
            CeilingFile file(world, "clock");
            const auto floor = co_await file.load();
            DurableClock clock(world, std::move(file), *floor, 500ms);
            const MonoTime began = world.mono_now();
            co_await clock.catch_up();
            EXPECT_LT(world.mono_now() - began, 1ms);
            world::Scope scope(world.scheduler());
            scope.spawn("keep", clock.keep());
            const auto stamp = co_await clock.stamp();
            EXPECT_GT(stamp.value_or(Hlc{}), last);
            last = stamp.value_or(Hlc{});
            EXPECT_TRUE((co_await clock.stop_stamping()).has_value());
            EXPECT_FALSE(clock.stamp_now());
        }
    }));
}

// It would stamp above the ceiling that it saves, and the next start would repeat those stamps.
TEST(DurableClock, OneThatIsStoppedWhileItCatchesUpNeverBegins) {
    EXPECT_TRUE(sim::run_on_one_node([&](World& world) -> Task<void> {
        CeilingFile file(world, "clock");
        EXPECT_TRUE((co_await file.load()).has_value());
        const Hlc floor = Hlc::at(world.wall_now()).ahead_by(200ms);
        DurableClock clock(world, std::move(file), floor, 500ms);
        clock.ask_first();
        world::Scope scope(world.scheduler());
        scope.spawn("keep", clock.keep());
        clock.use_cluster_time(time::Standing::kAgreed, 0s);
        co_await world.sleep_for(50ms);
        EXPECT_TRUE((co_await clock.stop_stamping()).has_value());
        EXPECT_FALSE(clock.stamp_now());
    }));
}

}  // namespace
}  // namespace distkv::clock
