// When a leader sends to its followers.
#include <gtest/gtest.h>

#include "raft/core_test.h"

namespace distkv::raft {
namespace {

using namespace std::chrono_literals;

TEST(Replicate, LeadersThatBeganAtDifferentTimesSendHeartbeatsTogether) {
    for (const time::Duration later : {0ms, 7ms, 49ms}) {
        OneReplica one({.membership = voters_up_to(3)});
        const time::MonoTime began = one.now();
        one.pass(later);
        one.lead();
        EXPECT_EQ(one.core().next_tick(), began + 50ms);
    }
}

}  // namespace
}  // namespace distkv::raft
