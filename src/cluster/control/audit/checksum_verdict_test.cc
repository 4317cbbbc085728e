// Tests which replica is replaced when the replicas of a partition differ.
#include <gtest/gtest.h>

#include "control/audit/auditor.h"

namespace distkv::control {
namespace {

constexpr raft::ReplicaId kFirst{1};
constexpr raft::ReplicaId kSecond{2};
constexpr raft::ReplicaId kThird{3};

partition::Sum sum(std::uint64_t keys, std::uint64_t keys_counted) {
    partition::Sum made;
    made.of.keys = keys;
    made.keys_counted = keys_counted;
    return made;
}

using Ids = std::set<raft::ReplicaId>;

directory::Branch three_voters() {
    directory::Branch branch;
    branch.reported_change = branch.change;
    for (const raft::ReplicaId id : {kFirst, kSecond, kThird}) {
        branch.replicas[id].role = directory::Role::kVoter;
    }
    return branch;
}

TEST(ChecksumVerdict, AMajorityIsRight) {
    const ChecksumVerdict verdict =
        verdict_of({{kFirst, sum(8, 8)}, {kSecond, sum(9, 9)}, {kThird, sum(9, 9)}}, 3);
    EXPECT_EQ(verdict.right, sum(9, 9));
    EXPECT_TRUE(verdict.is_decided);
    EXPECT_FALSE(verdict.all_agree);
}

// The third voter is dead, but not yet reported as such. If the damaged one were given up too, the
// sound one would have no quorum.
TEST(ChecksumVerdict, ADamagedReplicaIsKeptWhileItsVoteIsNeeded) {
    const Sums sums{{kFirst, sum(8, 9)}, {kSecond, sum(9, 9)}};
    EXPECT_FALSE(verdict_of(sums, 3).is_decided);
    EXPECT_FALSE(is_settled(sums, 3));
    EXPECT_EQ(verdict_of(sums, 3).right, sum(9, 9));
    EXPECT_EQ(dispensable_of(three_voters(), sums, {kSecond}), Ids{});
}

TEST(ChecksumVerdict, ALearnerShowsWhoIsRightButDoesNotReplaceAVote) {
    constexpr raft::ReplicaId kLearner{4};
    directory::Branch branch = three_voters();
    branch.replicas[kLearner].role = directory::Role::kLearner;
    Sums sums{
        {kFirst, sum(8, 8)}, {kSecond, sum(9, 9)}, {kThird, sum(9, 9)}, {kLearner, sum(9, 9)}};
    EXPECT_EQ(dispensable_of(branch, sums, {}), Ids{kFirst});

    sums.erase(kThird);
    branch.replicas[kThird].wanted = directory::Wanted::kGone;
    EXPECT_TRUE(verdict_of(sums, voters_of(branch)).is_decided);
    EXPECT_EQ(dispensable_of(branch, sums, {kSecond}), Ids{});
}

TEST(ChecksumVerdict, ReplicasThatAreDamagedAlikeAreNotRight) {
    const ChecksumVerdict verdict =
        verdict_of({{kFirst, sum(8, 9)}, {kSecond, sum(8, 9)}, {kThird, sum(9, 9)}}, 3);
    EXPECT_EQ(verdict.right, sum(9, 9));
    EXPECT_FALSE(verdict.is_decided);
}

TEST(ChecksumVerdict, OneOfTwoDamagedReplicasCanGoIfASoundOneMayLead) {
    Sums sums{{kFirst, sum(9, 9)}, {kSecond, sum(8, 9)}, {kThird, sum(8, 9)}};
    EXPECT_EQ(dispensable_of(three_voters(), sums, {kFirst}), Ids{kSecond});
    EXPECT_EQ(dispensable_of(three_voters(), sums, {kSecond, kThird}), Ids{});
    sums[kFirst] = sum(8, 9);
    EXPECT_EQ(dispensable_of(three_voters(), sums, {kFirst}), Ids{});
}

}  // namespace
}  // namespace distkv::control
