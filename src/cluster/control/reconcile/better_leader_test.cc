// Who leads a group when members come, go, and turn out to be damaged.
#include <gtest/gtest.h>

#include "control/reconcile/hand_over.h"

namespace distkv::control {
namespace {

constexpr raft::ReplicaId kNear{2};
constexpr raft::ReplicaId kFar{3};

Leadership of_three() {
    return {.preferred = raft::kNobody,
            .stays = true,
            .others = {{.id = kFar, .stays = true, .can = true, .away = 9ms},
                       {.id = kNear, .stays = true, .can = true, .away = 1ms}}};
}

TEST(BetterLeader, WhoLeadsStaysUnlessAnotherIsPreferred) {
    Leadership now = of_three();
    EXPECT_EQ(better_leader(now), raft::kNobody);
    now.preferred = kFar;
    EXPECT_EQ(better_leader(now), kFar);
    now.others.front().can = false;
    EXPECT_EQ(better_leader(now), raft::kNobody);
}

TEST(BetterLeader, TheNearestTakesOverFromWhoLeavesOrHasAWrongClock) {
    Leadership now = of_three();
    now.stays = false;
    EXPECT_EQ(better_leader(now), kNear);
    now.stays = true;
    now.clock_is_right = false;
    EXPECT_EQ(better_leader(now), kNear);
    now.others = {{.id = kNear, .stays = false, .can = true}};
    EXPECT_EQ(better_leader(now), raft::kNobody);  // It would hand back at once.
}

// One voter is dead, one is damaged, and the only sound one is about to leave. Only that one can
// give its successor the state. If it handed the lead back, the membership would never change.
TEST(BetterLeader, ADamagedOneHandsOverToWhoLeavesAndThatOneLeadsOn) {
    Leadership damaged = of_three();
    damaged.damaged = true;
    damaged.others = {{.id = kNear, .stays = false, .can = true},
                      {.id = kFar, .stays = true, .can = false}};
    EXPECT_EQ(better_leader(damaged), kNear);

    Leadership leaving = of_three();
    leaving.stays = false;
    leaving.awaits_successor = true;
    EXPECT_EQ(better_leader(leaving), raft::kNobody);
    leaving.awaits_successor = false;
    EXPECT_EQ(better_leader(leaving), kNear);
}

// The nearest voter is damaged too, and the only sound one is about to leave.
TEST(BetterLeader, ADamagedOneMayChooseAnyOther) {
    Leadership now = of_three();
    now.damaged = true;
    now.others.front().stays = false;
    EXPECT_EQ(better_leader(now), kFar);
    now.lot = 1;
    EXPECT_EQ(better_leader(now), kNear);
}

}  // namespace
}  // namespace distkv::control
