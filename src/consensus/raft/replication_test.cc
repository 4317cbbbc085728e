// When a leader sends to its followers.

#include <gtest/gtest.h>

#include "raft/core_test.h"

namespace distkv::raft {
namespace {

TEST(Replicate, LeadersThatBeganAtDifferentTimesSendHeartbeatsTogether) {
    for (const Duration later : {0ms, 7ms, 49ms}) {
        OneReplica one({.membership = voters_up_to(3)});
        const MonoTime began = one.now();
        one.pass(later);
        one.lead();
        EXPECT_EQ(one.core().next_tick(), began + 50ms);
    }
}

Start with_members(std::uint64_t count) {
    Start start{.membership = voters_up_to(3)};
    start.membership.learners = up_to(4, count);
    return start;
}

// Counts the heartbeats that one member gets in two seconds, with a read every 10 ms.
std::size_t heartbeats_to(ReplicaId member, std::uint64_t count) {
    OneReplica one(with_members(count));
    one.lead();
    one.sent.clear();
    for (std::uint64_t ticket = 1; ticket <= 200; ++ticket) {
        one.pass(10ms);
        one.step(Tick{});
        Message read = message_to_one(MessageKind::kReadIndex, {count}, one.core().term());
        read.context = ticket;
        one.step(read);
        one.step(message_to_one(MessageKind::kHeartbeatAnswer, kTwo, one.core().term()));
    }
    return std::ranges::count_if(one.sent, [member](const Message& m) {
        return m.kind == MessageKind::kHeartbeat && m.to == member;
    });
}

TEST(Replicate, TheLearnersOfALargeGroupGetTwoHeartbeatsASecondHoweverManyRead) {
    const std::size_t to_a_voter = heartbeats_to(kThree, kSmallGroupMax);
    EXPECT_GE(to_a_voter, 200U);
    EXPECT_EQ(heartbeats_to({9}, kSmallGroupMax), to_a_voter);
    EXPECT_EQ(heartbeats_to(kThree, kSmallGroupMax + 1), to_a_voter);
    EXPECT_EQ(heartbeats_to({9}, kSmallGroupMax + 1), 4U);
}

TEST(Replicate, ALearnerOfALargeGroupStaysCaughtUpBetweenItsHeartbeats) {
    OneReplica one(with_members(kMembersMax));
    one.lead();
    Message answer = message_to_one(MessageKind::kAppendAnswer, {9}, one.core().term());
    answer.at.index = one.core().log().last_index();
    one.step(answer);
    const auto pass = [&one](Duration time) {
        one.pass(time);
        one.step(message_to_one(MessageKind::kHeartbeatAnswer, kTwo, one.core().term()));
    };
    pass(test_options(kOne).timeouts.election_max + 400ms);
    EXPECT_TRUE(one.core().has_caught_up({9}));
    pass(200ms);
    EXPECT_FALSE(one.core().has_caught_up({9}));
}

}  // namespace
}  // namespace distkv::raft
