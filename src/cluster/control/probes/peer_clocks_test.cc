// Tests what a node learns about its peers' clocks from probes.
#include "control/probes/peer_clocks.h"

#include <gtest/gtest.h>

#include "directory/contents.h"
#include "sim/one_node.h"
#include "world/scope.h"

namespace distkv::control {
namespace {

constexpr Duration kWay = 1ms;

// Plays a probe and its answer, from a node whose wall clock is `ahead` of ours.
Task<void> probe(World& world, clock::DurableClock& clock, PeerClocks& clocks, NodeId node,
                 Duration ahead, std::uint64_t incarnation = 1,
                 time::Standing standing = time::Standing::kAgreed) {
    const MonoTime sent = clock.read_clocks().mono;
    co_await world.sleep_for(kWay);
    ClockFacts facts{
        .incarnation = incarnation, .reading = clock.read_clocks(), .standing = standing};
    facts.reading.wall += ahead;
    co_await world.sleep_for(kWay);
    clocks.take(node, sent, facts);
}

void with_clocks(
    const std::function<Task<void>(World&, clock::DurableClock&, PeerClocks&)>& story) {
    EXPECT_TRUE(sim::run_on_one_node([&](World& world) -> Task<void> {
        clock::CeilingFile file(world, "clock");
        const auto floor = co_await file.load();
        clock::DurableClock clock(world, std::move(file), *floor, 500ms);
        PeerClocks clocks(world, clock);
        co_await story(world, clock, clocks);
    }));
}

TEST(PeerClocks, TheOneThatIsOffIsNamed) {
    with_clocks([](World& world, clock::DurableClock& clock, PeerClocks& clocks) -> Task<void> {
        const ClockRound round{.others = {{2}, {3}, {4}}, .clocks = 4};
        clocks.judge(round);
        EXPECT_TRUE(clocks.off().empty()) << "nothing is known yet";
        co_await probe(world, clock, clocks, {2}, 5ms);
        co_await probe(world, clock, clocks, {3}, -10s);
        co_await probe(world, clock, clocks, {4}, -5ms);
        clocks.judge(round);
        EXPECT_EQ(clocks.off(), std::set<NodeId>{{3}});
        const auto offset = clocks.offset_of({3});
        EXPECT_TRUE(offset && offset->contains(-10s) && offset->width() < 4 * kWay);
        EXPECT_FALSE(clocks.offset_of({5}));
    });
}

// Incarnations have no order, so a late answer of an earlier start is told by when its probe left.
TEST(PeerClocks, ARestartIsNoticedAndALateAnswerIsNot) {
    with_clocks([](World& world, clock::DurableClock& clock, PeerClocks& clocks) -> Task<void> {
        co_await probe(world, clock, clocks, {2}, 40s, 9);
        const MonoTime early = clock.read_clocks().mono;
        ClockFacts late{.incarnation = 9, .reading = clock.read_clocks()};
        late.reading.wall += 40s;
        co_await probe(world, clock, clocks, {2}, 0s, 1);
        EXPECT_TRUE(clocks.offset_of({2})->contains(0s));
        clocks.take({2}, early, late);
        EXPECT_TRUE(clocks.offset_of({2})->contains(0s));
    });
}

// Returns how far the stamping time is from the simulated wall clock, which is correct.
Duration error_of(World& world, clock::DurableClock& clock) {
    return std::chrono::abs(clock.stamping_wall() - world.wall_now());
}

TEST(PeerClocks, OurOwnIsNamedWhenAllOthersAgreeAndWeGoByThem) {
    with_clocks([](World& world, clock::DurableClock& clock, PeerClocks& clocks) -> Task<void> {
        const ClockRound round{.others = {{2}, {3}}, .clocks = 3};
        co_await probe(world, clock, clocks, {2}, -1h);
        co_await probe(world, clock, clocks, {3}, -1h);
        clocks.judge(round);
        EXPECT_EQ(clocks.off(), std::set<NodeId>{world.node()});
        EXPECT_LT(std::chrono::abs(*clocks.own_error() - 1h), 2 * kWay);
        EXPECT_LT(std::chrono::abs(error_of(world, clock) - 1h), 2 * kWay);
        co_await probe(world, clock, clocks, {2}, 0s);  // Our clock is right again.
        co_await probe(world, clock, clocks, {3}, 0s);
        clocks.judge(round);
        EXPECT_TRUE(clocks.off().empty());
        EXPECT_EQ(clocks.own_error(), std::nullopt);
        EXPECT_EQ(error_of(world, clock), 0s);
    });
}

TEST(PeerClocks, NothingIsStampedBeforeTheClockHasBeenCompared) {
    with_clocks([](World& world, clock::DurableClock& clock, PeerClocks& clocks) -> Task<void> {
        const ClockRound round{.others = {{2}, {3}}, .clocks = 3, .patient = true};
        clock.ask_first();
        world::Scope scope(world.scheduler());
        scope.spawn("keep", clock.keep());
        co_await probe(world, clock, clocks, {2}, 0s, 1, time::Standing::kAsks);
        clocks.judge(round);
        co_await world.sleep_for(1s);
        EXPECT_TRUE(clocks.asks());
        EXPECT_FALSE(clock.stamp_now());
        co_await probe(world, clock, clocks, {3}, -1h);
        clocks.judge(round);
        EXPECT_FALSE(clocks.asks());
        const auto stamp = co_await clock.stamp();
        EXPECT_TRUE(stamp && world.wall_now() - stamp->physical() > 1h - 1s);
        EXPECT_TRUE(stamp && world.wall_now() - stamp->physical() < 1h + 1s);
    });
}

TEST(PeerClocks, ARestartBeginsAnewAndWhatCameBeforeItIsForgotten) {
    with_clocks([](World& world, clock::DurableClock& clock, PeerClocks& clocks) -> Task<void> {
        co_await probe(world, clock, clocks, {2}, 10s, 2);
        const MonoTime sent = clock.read_clocks().mono;
        ClockFacts late{.incarnation = 2, .reading = clock.read_clocks()};
        late.reading.wall += 10s;
        co_await probe(world, clock, clocks, {2}, 0s, 1);  // Incarnations have no order.
        clocks.take({2}, sent, late);
        const auto offset = clocks.offset_of({2});
        EXPECT_TRUE(offset && offset->contains(0s) && !offset->contains(10s));
    });
}

// Found by `distkv sim cluster --regions 3 --seed 1241`: the home had a learner, and its only voter
// started alone, 16 s ahead.
TEST(PeerClocks, TheOnlyVoterOfAPartitionDoesNotSettleTheTime) {
    constexpr GroupId kPartition{6};
    constexpr raft::ReplicaId kOwn{1};
    const auto none = [](raft::ReplicaId) { return false; };
    const auto second = [](raft::ReplicaId id) { return id.value == 2; };
    const raft::Membership one{.voters = {{kOwn}}, .outgoing = {}, .learners = {{{2}}}};
    EXPECT_FALSE(settles_the_time(kPartition, one, kOwn, none));
    EXPECT_TRUE(settles_the_time(directory::kDirectoryGroup, one, kOwn, none));
    const raft::Membership three{.voters = {{kOwn}, {{2}}, {{3}}}, .outgoing = {}, .learners = {}};
    EXPECT_FALSE(settles_the_time(kPartition, three, kOwn, none));
    EXPECT_TRUE(settles_the_time(kPartition, three, kOwn, second));
}

}  // namespace
}  // namespace distkv::control
