// A planned change waits until the clock has reached what the leader has promised (decision 75).
#include <gtest/gtest.h>

#include "scenario/nodes/grower_test.h"

namespace distkv::scenario::test {
namespace {

// A read that finds a key expired makes the leader promise half a second of the future. Returns the
// most by which a key's time has run fast, from before the change until ten seconds after it began.
Duration early_around(ThreeNodes& planet, const std::function<Task<void>(Grower&)>& change) {
    Duration most{};
    tell_grower(planet, [&](Grower& here) -> Task<void> {
        World& own = here.node.world;
        co_await here.open(R"(,"regions":["us-east","eu-west"],"home":"us-east")");
        const MonoTime began = own.mono_now();
        EXPECT_EQ(co_await here.in_shop(1, "SET a v PX 60000"), "OK");
        world::Scope scope(own.scheduler());
        for (int round = 0; own.mono_now() < began + 12s; ++round) {
            if (round == 10) {
                scope.spawn("change", change(here));
            }
            co_await here.in_shop(1, "SET brief v PX 1");
            co_await own.sleep_for(20ms);
            const std::chrono::milliseconds left(
                std::stoi(co_await here.in_shop(1, "CONSISTENCY strong,EXISTS brief,PTTL a")));
            most = std::max(most, 60s - left - (own.mono_now() - began));
        }
        co_await scope.join();
    });
    return most;
}

TEST(PromisedTime, PassesBeforeASplit) {
    Globe planet(3);
    EXPECT_LT(early_around(planet,
                           [](Grower& here) -> Task<void> {
                               co_await here.raise(4);
                               co_await here.grown();
                           }),
              50ms);
}

// The farther the new home is, the more of the promised time passes during the handover itself.
TEST(PromisedTime, PassesBeforeAHomeMoves) {
    const auto move = [](Grower& here) -> Task<void> {
        EXPECT_EQ(co_await here.try_set("home", R"("eu-west")", "shop"), "OK");
    };
    for (const Duration delay : {2ms, 40ms, 90ms}) {
        Globe planet(1);
        planet.at(1s, [delay](ThreeNodes& it) { it.set_delay({1}, {2}, delay); });
        EXPECT_LT(early_around(planet, move), 50ms) << delay / 1ms;
    }
}

TEST(PromisedTime, PassesBeforeLeadersAreBalanced) {
    Globe planet(3);
    const auto prefer_another = [](Grower& here) -> Task<void> {
        const directory::Branch& home = *here.state().find(here.first_home());
        const raft::ReplicaId leader = here.node.host.find(here.first_home())->core.leader();
        const auto other = std::ranges::find_if(
            home.replicas, [leader](const auto& one) { return one.first != leader; });
        co_await Globe::submit(here.node, directory::PreferLeader{here.first_home(), other->first});
    };
    EXPECT_LT(early_around(planet, prefer_another), 50ms);
}

// Replaces the replica that leads the home by one on the first node that has none.
Task<void> move_replica_of_leader(ThreeNodes& planet, Grower& here) {
    const GroupId group = here.first_home();
    const auto home = [&]() -> const directory::Branch& { return *here.state().find(group); };
    const auto leads = [&](const auto& one) {
        const auto* const there = planet.running(one.second.node.value)->host.find(group);
        return there != nullptr && there->is_leader();
    };
    co_await here.until([&] {
        return !directory::is_changing(home()) && std::ranges::any_of(home().replicas, leads);
    });
    const raft::ReplicaId leader = std::ranges::find_if(home().replicas, leads)->first;
    NodeId spare{1};
    while (directory::holds_any(home(), spare)) {
        ++spare.value;
    }
    co_await Globe::submit(here.node, directory::PlaceReplica{group, home().change, spare, leader});
    co_await here.until([&] { return !home().replicas.contains(leader); });
}

// No handover comes first: the leader swaps itself for its replacement, and Raft finds a successor.
// One move may happen to come just as a promise runs out, so there are several.
TEST(PromisedTime, PassesBeforeTheReplicaOfALeaderMoves) {
    Globe planet(4);
    const auto move_often = [&planet](Grower& here) -> Task<void> {
        for (int moves = 0; moves < 5; ++moves) {
            co_await move_replica_of_leader(planet, here);
        }
    };
    EXPECT_LT(early_around(planet, move_often), 50ms);
}

}  // namespace
}  // namespace distkv::scenario::test
