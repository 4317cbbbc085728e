// When a follower sleeps and wakes, and what its host promises meanwhile.
#include "multiraft/host_test.h"

namespace distkv::multiraft::rig {
namespace {

Task<void> put_to_sleep(Rig& its, World& world) {
    its.say(raft::MessageKind::kHeartbeat, kTwo, 1);
    co_await world.sleep_for(50ms);
    its.say(raft::MessageKind::kSleep, kTwo, 1);
    co_await world.sleep_for(10ms);
}

// It would give up its questions before the leader can answer, and could not even begin.
TEST(Sleep, HeedsHowFarTheLeaderIsOnceItKnowsWhereThatStands) {
    Rig rig;
    rig.addresses.clear();
    rig.distance = {.floor_one_way = 70ms, .route_one_way = 70ms, .measured = {}};
    rig.run([](Rig& its, World& world, Host& host) -> Task<void> {
        its.say(raft::MessageKind::kHeartbeat, kTwo, 1);
        co_await world.sleep_for(20ms);
        EXPECT_EQ(host.find(kGroup)->core.leader(), kTwo);
        EXPECT_LE(inside(host).timeouts.election_min, 200ms);
        its.addresses[kTwo] = kStranger;
        its.say(raft::MessageKind::kHeartbeat, kTwo, 1);
        co_await world.sleep_for(20ms);
        EXPECT_GT(inside(host).timeouts.election_min, 700ms);
    });
}

TEST(Sleep, AShortPromiseTakesNoLongerOneBack) {
    Rig().run([](Rig& its, World& world, Host& host) -> Task<void> {
        co_await put_to_sleep(its, world);
        EXPECT_TRUE(inside(host).sleep.is_listed);
        its.say(Pulse{.number = 1, .lease = 900ms});
        co_await world.sleep_for(10ms);
        its.say(Pulse{.number = 2, .lease = 1ms});
        co_await world.sleep_for(650ms);
        its.sent.clear();
        its.say(raft::MessageKind::kPreVote, kThree, 9);
        co_await world.sleep_for(20ms);
        bool answered = false;
        for (const raft::Message& m : its.sent) {
            if (m.kind == raft::MessageKind::kPreVoteAnswer) {
                answered = true;
                EXPECT_TRUE(m.rejected);
            }
        }
        EXPECT_TRUE(answered);
    });
}

TEST(Sleep, NoLeaseIsPromisedForAGroupThatHasJustWoken) {
    Rig().run([](Rig& its, World& world, Host& host) -> Task<void> {
        co_await put_to_sleep(its, world);
        EXPECT_TRUE(inside(host).sleep.is_listed);
        SleepingGroups all;
        all.enter({kGroup, 1});
        its.say(Pulse{.number = 1, .lease = 100ms, .digest = all.digest()});
        co_await world.sleep_for(10ms);
        its.say({Rig::message(raft::MessageKind::kPreVote, kThree, 9),
                 Pulse{.number = 2, .lease = 100ms, .digest = all.digest()}});
        co_await world.sleep_for(10ms);
        EXPECT_EQ(its.heard.size(), 2);
        EXPECT_TRUE(its.heard.front().matches);
        EXPECT_FALSE(its.heard.back().matches);
    });
}

TEST(Sleep, NobodySleepsUnderALeaderThatIsNowhere) {
    Rig rig;
    rig.addresses.clear();
    rig.run([](Rig& its, World& world, Host& host) -> Task<void> {
        co_await put_to_sleep(its, world);
        EXPECT_FALSE(host.find(kGroup)->core.is_asleep());
        EXPECT_EQ(host.sleeping(), 0);
    });
}

TEST(Sleep, TheLeadersHostRousesAFollower) {
    Rig().run([](Rig& its, World& world, Host& host) -> Task<void> {
        co_await put_to_sleep(its, world);
        EXPECT_EQ(host.sleeping(), 1);
        its.say(Rouse{{kGroup}});
        co_await world.sleep_for(10ms);
        EXPECT_EQ(host.sleeping(), 0);
    });
}

TEST(Sleep, AFollowerWakesWhenThePulsesStop) {
    Rig().run([](Rig& its, World& world, Host& host) -> Task<void> {
        co_await put_to_sleep(its, world);
        for (std::uint64_t number = 1; number <= 100; ++number) {
            its.say(Pulse{.number = number});
            co_await world.sleep_for(20ms);
        }
        EXPECT_EQ(host.sleeping(), 1);
        co_await world.sleep_for(1s);
        EXPECT_EQ(host.sleeping(), 0);
    });
}

}  // namespace
}  // namespace distkv::multiraft::rig
