#include <gtest/gtest.h>

#include "raft/core_test.h"

namespace distkv::raft {
namespace {

// A guarded follower that has committed three entries of term 1.
class Guarded : public testing::Test {
protected:
    Guarded() {
        one.core().set_guard(one.now(), WallTime(std::chrono::seconds(1000)));
        append(1, {}, {normal(1, 1), normal(2, 1), normal(3, 1)});
    }
    void append(std::uint64_t term, Position after, std::vector<Entry> entries) {
        Message m = message_to_one(MessageKind::kAppend, kTwo, term);
        m.at = after;
        m.entries = std::move(entries);
        m.commit = 3;
        one.sent.clear();
        one.step(m);
    }

    OneReplica one{{.membership = voters_up_to(3)}};
};

TEST_F(Guarded, ItAcknowledgesOnlyWhatItHasCompared) {
    append(5, {1, 1}, {normal(2, 1)});
    EXPECT_EQ(one.said(MessageKind::kAppendAnswer)->at.index, 2U);
    EXPECT_FALSE(one.core().has_diverged());
}

TEST_F(Guarded, ItIgnoresALeaderThatLacksACommittedEntry) {
    append(5, {2, 1}, {normal(3, 5), normal(4, 5)});
    EXPECT_TRUE(one.core().has_diverged());
    append(5, {1, 1}, {});
    one.step(OfferSnapshot{.from = kTwo, .term = 5, .meta = {{9, 5}, voters_up_to(3)}});
    EXPECT_TRUE(one.sent.empty());
    EXPECT_EQ(one.core().log().last(), (Position{3, 1}));

    append(6, {3, 1}, {normal(4, 6)});
    EXPECT_EQ(one.core().log().last(), (Position{4, 6})) << "a leader that has it is followed";
}

TEST_F(Guarded, ItsTermsFollowTheClock) {
    one.step(message_to_one(MessageKind::kTransfer, kTwo, 1));
    EXPECT_GE(one.core().term(), 1'000'000U);
}

// The only voter of a group, which has elected itself.
class OnlyVoter : public testing::Test {
protected:
    OnlyVoter() {
        one.pass(std::chrono::seconds(10));
        one.step(Tick{});
        EXPECT_EQ(one.core().role(), Role::kLeader);
    }
    void hear_candidate(Position committed) {
        Message m = message_to_one(MessageKind::kPreVote, kTwo, one.core().term() + 1);
        m.hint = committed;
        one.step(m);
    }

    OneReplica one{{.membership = voters_up_to(1)}};
};

TEST_F(OnlyVoter, ItGivesWayForGoodToAnotherLeaderOfItsTerm) {
    one.step(message_to_one(MessageKind::kHeartbeat, kTwo, one.core().term()));
    one.step(message_to_one(MessageKind::kHeartbeat, kTwo, 9));
    one.pass(std::chrono::seconds(10));
    one.step(Tick{});
    EXPECT_TRUE(one.core().is_outgrown());
    EXPECT_TRUE(one.core().has_diverged());
    EXPECT_EQ(one.core().role(), Role::kFollower);
}

TEST_F(OnlyVoter, ItGivesWayToACandidateOnlyIfThatHasCommittedMore) {
    hear_candidate(one.core().log().last());
    EXPECT_EQ(one.core().role(), Role::kLeader) << "a former voter may not know of its removal";
    hear_candidate({9, 1});
    EXPECT_TRUE(one.core().is_outgrown());
}

// It may have acknowledged them before a crash, and its commit index is not stored.
TEST(OnlyVoterThatStarts, AppliesItsEntriesIfItIsOutgrownBeforeItsElection) {
    OneReplica one({.hard_state = {.term = 1},
                    .membership = voters_up_to(1),
                    .entries = {normal(1, 1), normal(2, 1)}});
    one.step(message_to_one(MessageKind::kHeartbeat, kTwo, 9));
    EXPECT_TRUE(one.core().is_outgrown());
    EXPECT_EQ(one.core().commit(), 2U);
}

}  // namespace
}  // namespace distkv::raft
