// How replicas of a partition come, go, and are lost.
#include <gtest/gtest.h>

#include "directory/branch.h"
#include "directory/duty.h"
#include "directory/history_test.h"

namespace distkv::directory::test {
namespace {

using Roles = std::map<ReplicaId, Role>;

constexpr GroupId kGroup{3};

// A partition of three replicas, on nodes 1 to 3 of `nodes`, whose leader has reported.
struct Three {
    State state;
    ReplicaId one, two, three;

    explicit Three(std::uint64_t nodes = 5) : state(cluster_of(nodes)) {
        must(CreateKeyspace{.name = "x",
                            .policy = {.replication_factor = 3},
                            .created = at(9),
                            .placement = {{NodeId{1}, NodeId{2}, NodeId{3}}}});
        const std::vector<ReplicaId> initial = branch().initial;
        one = initial[0];
        two = initial[1];
        three = initial[2];
        must(ReportMembers{kGroup, 0, 1, voters()});
    }

    [[nodiscard]] const Branch& branch() const { return *state.find(kGroup); }
    [[nodiscard]] const Replica& at_of(ReplicaId id) const { return branch().replicas.at(id); }
    [[nodiscard]] Roles voters() const {
        return {{one, Role::kVoter}, {two, Role::kVoter}, {three, Role::kVoter}};
    }
    Answer must(const Command& command) { return done(state, command); }
    void refuses(const Command& command, Errc code, std::string_view text) {
        refused(state, command, code, text);
    }
    void ignores(const Command& command) { unchanged(state, command); }
    [[nodiscard]] std::optional<Task> task(NodeId node, ReplicaId replica) const {
        for (const Duty& duty : duties_of(state, node)) {
            if (duty.group == kGroup && duty.replica == replica) {
                return duty.task;
            }
        }
        return std::nullopt;
    }
};

// Its node may have lost its log. The group would then have two leaders, one of them empty.
TEST(DirectoryReplicas, ASoleFounderIsNotFoundedAgainOnceAnotherHasJoined) {
    State state = cluster_of(2);
    done(state, CreateKeyspace{.name = "x",
                               .policy = {.replication_factor = 3},
                               .created = at(9),
                               .placement = {{NodeId{1}}}});
    const ReplicaId founder = state.find(kGroup)->initial.front();
    done(state, ReportMembers{kGroup, 0, 1, {{founder, Role::kVoter}}});
    const ReplicaId other = done(state, PlaceReplica{kGroup, 1, NodeId{2}, {}}).replica;
    EXPECT_EQ(duties_of(state, NodeId{1}).back().task, Task::kFound);
    done(state, ReportMembers{kGroup, 5, 2, {{founder, Role::kVoter}, {other, Role::kLearner}}});
    EXPECT_EQ(duties_of(state, NodeId{1}).back().task, Task::kKeep);
}

TEST(DirectoryReplicas, AMoveFromBeginningToEnd) {
    Three t;
    EXPECT_FALSE(is_changing(t.branch()));
    const PlaceReplica move{kGroup, 1, NodeId{4}, t.three};
    const Answer answer = t.must(move);
    EXPECT_EQ(answer.number, 2);
    t.ignores(move);
    EXPECT_EQ(t.state.apply(move)->replica, answer.replica);
    EXPECT_TRUE(is_changing(t.branch()));
    EXPECT_EQ(t.task(NodeId{4}, answer.replica), Task::kJoin);
    EXPECT_EQ(t.task(NodeId{3}, t.three), Task::kFound) << "the group counts on it still";
    t.refuses(ReplicaGone{kGroup, t.three, NodeId{3}}, Errc::kRetry, "may still be a member");

    Roles roles = t.voters();
    roles[answer.replica] = Role::kLearner;
    t.must(ReportMembers{kGroup, 7, 2, roles});
    EXPECT_EQ(t.task(NodeId{4}, answer.replica), Task::kJoin);
    roles[answer.replica] = Role::kIncoming;
    roles[t.three] = Role::kOutgoing;
    t.must(ReportMembers{kGroup, 8, 2, roles});
    EXPECT_EQ(t.task(NodeId{4}, answer.replica), Task::kKeep);
    EXPECT_FALSE(may_destroy(t.state, kGroup, t.three));
    roles[answer.replica] = Role::kVoter;
    roles.erase(t.three);
    t.must(ReportMembers{kGroup, 9, 2, roles});
    EXPECT_FALSE(is_changing(t.branch()));
    EXPECT_EQ(t.task(NodeId{3}, t.three), Task::kDestroy);
    EXPECT_TRUE(may_destroy(t.state, kGroup, t.three));
    t.refuses(PlaceReplica{kGroup, 2, NodeId{3}, t.two}, Errc::kRetry, "not destroyed yet");
    t.refuses(ReplicaGone{kGroup, t.three, NodeId{2}}, Errc::kInvalid, "is on node 3");

    t.must(ReplicaGone{kGroup, t.three, NodeId{3}});
    t.ignores(ReplicaGone{kGroup, t.three, NodeId{3}});
    EXPECT_FALSE(t.branch().replicas.contains(t.three));
    EXPECT_TRUE(may_destroy(t.state, kGroup, t.three)) << "should it turn up again";
    EXPECT_TRUE(t.state.branches_on(NodeId{3}).empty());
    t.ignores(move);
    t.must(PlaceReplica{kGroup, 2, NodeId{3}, t.two});
}

TEST(DirectoryReplicas, PlaceRefusesWhatCannotBe) {
    Three t;
    const ReplicaId none;
    t.refuses(PlaceReplica{GroupId{99}, 1, NodeId{4}, none}, Errc::kNotFound, "no partition 99");
    t.refuses(PlaceReplica{kDirectoryGroup, 1, NodeId{4}, none}, Errc::kNotFound, "no partition 1");
    t.refuses(PlaceReplica{kGroup, 7, NodeId{4}, t.three}, Errc::kInvalid, "plan again");
    t.refuses(PlaceReplica{kGroup, 1, kNoNode, none}, Errc::kInvalid, "nothing to add");
    t.refuses(PlaceReplica{kGroup, 1, NodeId{2}, t.three}, Errc::kInvalid, "choose another one");
    t.refuses(PlaceReplica{kGroup, 1, NodeId{3}, t.three}, Errc::kInvalid, "choose another one");
    t.refuses(PlaceReplica{kGroup, 1, NodeId{9}, t.three}, Errc::kInvalid, "not active");
    t.refuses(PlaceReplica{kGroup, 1, NodeId{4}, ReplicaId{1}}, Errc::kInvalid, "does not exist");
    t.refuses(PlaceReplica{kGroup, 1, NodeId{4}, none}, Errc::kInvalid,
              "partition 0 of 'x' would have 4 voters");
    t.refuses(PlaceReplica{kGroup, 1, kNoNode, t.three}, Errc::kInvalid, "would have 2 voters");
    t.must(Drain{NodeId{4}});
    t.refuses(PlaceReplica{kGroup, 1, NodeId{4}, t.three}, Errc::kInvalid, "not active");
    t.must(PlaceReplica{kGroup, 1, NodeId{5}, t.three});
    t.refuses(PlaceReplica{kGroup, 2, NodeId{4}, t.two}, Errc::kRetry, "changing already");
}

TEST(DirectoryReplicas, TheFactorGrowsAndShrinks) {
    Three t;
    t.must(SetPolicy{KeyspaceId{2}, 1, {4}});
    const ReplicaId four = t.must(PlaceReplica{kGroup, 1, NodeId{4}, {}}).replica;
    Roles roles = t.voters();
    roles[four] = Role::kVoter;
    t.must(ReportMembers{kGroup, 3, 2, roles});
    t.must(SetPolicy{KeyspaceId{2}, 2, {2}});
    t.must(PlaceReplica{kGroup, 2, kNoNode, four});
    t.must(ReportMembers{kGroup, 4, 3, t.voters()});
    t.must(PlaceReplica{kGroup, 3, kNoNode, t.one});
    EXPECT_EQ(wanted_voters(t.branch()), 2);
    t.must(ReportMembers{kGroup, 5, 4, {{t.two, Role::kVoter}, {t.three, Role::kVoter}}});
    t.refuses(PlaceReplica{kGroup, 4, kNoNode, t.two}, Errc::kInvalid, "would have 1 voters");
}

TEST(DirectoryReplicas, ReportsOnlyGoForward) {
    Three t;
    const ReplicaId four = t.must(PlaceReplica{kGroup, 1, NodeId{4}, t.three}).replica;
    const Roles moved = {{t.one, Role::kVoter}, {t.two, Role::kVoter}, {four, Role::kVoter}};
    t.must(ReportMembers{kGroup, 9, 2, moved});
    t.ignores(ReportMembers{kGroup, 9, 2, moved});
    t.ignores(ReportMembers{kGroup, 9, 1, t.voters()});
    t.ignores(ReportMembers{kGroup, 8, 2, t.voters()});
    t.refuses(ReportMembers{kGroup, 10, 3, moved}, Errc::kInvalid, "there have been only 2");
    t.refuses(ReportMembers{kGroup, 10, 1, moved}, Errc::kInvalid, "read the directory first");
    t.refuses(ReportMembers{kGroup, 10, 2, {{t.one, Role::kLearner}}}, Errc::kInvalid, "no voter");
    t.refuses(ReportMembers{kGroup, 10, 2, {{ReplicaId{999}, Role::kVoter}}}, Errc::kInvalid,
              "not one of its own");
    t.refuses(ReportMembers{GroupId{99}, 10, 2, moved}, Errc::kNotFound, "never existed");
    const ReplicaId five = t.must(PlaceReplica{kGroup, 2, NodeId{5}, four}).replica;
    EXPECT_NE(five, four);
    t.refuses(ReportMembers{kGroup, 9, 3, t.voters()}, Errc::kInvalid, "an earlier report");
    EXPECT_TRUE(t.must(ReportMembers{kGroup, 9, 3, moved}).changed) << "it knows of the change";
}

TEST(DirectoryReplicas, OneThatTheLeaderMayStillAddIsNotDestroyed) {
    Three t;
    const ReplicaId four = t.must(PlaceReplica{kGroup, 1, NodeId{4}, t.three}).replica;
    const PlaceReplica exchange{kGroup, 2, NodeId{5}, four};
    const ReplicaId five = t.must(exchange).replica;
    t.ignores(exchange);
    EXPECT_EQ(wanted_voters(t.branch()), 3);
    EXPECT_EQ(t.task(NodeId{5}, five), Task::kJoin);
    EXPECT_EQ(t.task(NodeId{4}, four), std::nullopt);
    t.refuses(ReplicaGone{kGroup, four, NodeId{4}}, Errc::kRetry, "may still be a member");
    t.must(ReportMembers{kGroup, 0, 2, t.voters()});
    EXPECT_EQ(t.task(NodeId{4}, four), std::nullopt) << "the leader does not know yet";
    t.must(ReportMembers{kGroup, 0, 3, t.voters()});
    EXPECT_EQ(t.task(NodeId{4}, four), Task::kDestroy);
    t.must(ReplicaGone{kGroup, four, NodeId{4}});
    EXPECT_FALSE(t.branch().replicas.contains(four));
}

TEST(DirectoryReplicas, AnotherOneComesWhereOneDiedOnItsWay) {
    Three t;
    const ReplicaId four = t.must(PlaceReplica{kGroup, 1, NodeId{4}, t.three}).replica;
    t.must(Remove{NodeId{4}, true});
    EXPECT_FALSE(t.branch().replicas.contains(four)) << "nobody will speak for it";
    EXPECT_EQ(t.task(NodeId{3}, t.three), Task::kFound) << "no successor, no departure";
    t.must(PlaceReplica{kGroup, 3, NodeId{5}, {}});
    t.refuses(PlaceReplica{kGroup, 4, NodeId{5}, t.two}, Errc::kRetry, "changing already");
}

TEST(DirectoryReplicas, ALeaderIsPreferredUntilItGoes) {
    Three t;
    EXPECT_TRUE(t.must(PreferLeader{kGroup, t.three}).changed);
    t.ignores(PreferLeader{kGroup, t.three});
    t.refuses(PreferLeader{kGroup, ReplicaId{1}}, Errc::kInvalid, "does not exist");
    t.refuses(PreferLeader{GroupId{77}, t.one}, Errc::kNotFound, "no partition 77");
    t.must(PlaceReplica{kGroup, 1, NodeId{4}, t.three});
    EXPECT_EQ(t.branch().preferred_leader, raft::kNobody);
    t.refuses(PreferLeader{kGroup, t.three}, Errc::kInvalid, "does not exist");
    t.must(PreferLeader{kGroup, t.one});
    EXPECT_TRUE(t.must(PreferLeader{kGroup, {}}).changed);
}

TEST(DirectoryReplicas, ALostOneHasASuccessorOnItsNode) {
    Three t;
    const ReplicaLost lost{kGroup, t.two, NodeId{2}};
    const Answer answer = t.must(lost);
    t.ignores(lost);
    EXPECT_EQ(t.state.apply(lost)->replica, answer.replica);
    EXPECT_EQ(t.at_of(answer.replica).node, NodeId{2});
    EXPECT_EQ(t.task(NodeId{2}, t.two), Task::kDestroy) << "nobody waits for its votes";
    EXPECT_EQ(t.task(NodeId{2}, answer.replica), std::nullopt) << "not beside the old one";
    t.must(ReplicaGone{kGroup, t.two, NodeId{2}});
    t.ignores(ReplicaGone{kGroup, t.two, NodeId{2}});
    EXPECT_TRUE(t.branch().replicas.contains(t.two)) << "until its group knows it no longer";
    EXPECT_EQ(t.task(NodeId{2}, answer.replica), Task::kJoin);
    t.must(ReportMembers{
        kGroup,
        5,
        2,
        {{t.one, Role::kVoter}, {t.three, Role::kVoter}, {answer.replica, Role::kVoter}}});
    EXPECT_FALSE(t.branch().replicas.contains(t.two));
    t.ignores(lost);

    t.refuses(ReplicaLost{kGroup, t.one, NodeId{3}}, Errc::kInvalid, "is on node 1");
    t.refuses(ReplicaLost{kGroup, ReplicaId{999}, NodeId{3}}, Errc::kNotFound, "never existed");
    t.refuses(ReplicaLost{GroupId{99}, t.one, NodeId{1}}, Errc::kNotFound, "never existed");
}

TEST(DirectoryReplicas, WhereTheMajorityIsLostPeopleDecide) {
    Three t;
    t.must(ReplicaLost{kGroup, t.two, NodeId{2}});
    EXPECT_FALSE(has_lost_majority(t.branch()));
    EXPECT_EQ(t.must(ReplicaLost{kGroup, t.three, NodeId{3}}).replica, raft::kNobody);
    EXPECT_TRUE(has_lost_majority(t.branch()));
    EXPECT_EQ(t.task(NodeId{3}, t.three), std::nullopt) << "kept to be looked at";
    EXPECT_FALSE(may_destroy(t.state, kGroup, t.three));
    const std::uint64_t change = t.branch().change;
    t.refuses(PlaceReplica{kGroup, change, NodeId{4}, {}}, Errc::kInvalid, "lost its majority");
    t.must(DropKeyspace{KeyspaceId{2}});
    EXPECT_EQ(t.task(NodeId{3}, t.three), Task::kDestroy);
}

TEST(DirectoryReplicas, AGroupMayHaveBecomeWhatIsLost) {
    Three t;
    t.must(SetPolicy{KeyspaceId{2}, 1, {1}});
    t.must(PlaceReplica{kGroup, 1, kNoNode, t.three});
    t.must(ReportMembers{kGroup, 4, 2, {{t.one, Role::kVoter}, {t.two, Role::kVoter}}});
    t.must(PlaceReplica{kGroup, 2, kNoNode, t.two});
    t.must(ReportMembers{kGroup, 5, 3, {{t.one, Role::kVoter}}});
    const ReplicaId four = t.must(PlaceReplica{kGroup, 3, NodeId{4}, t.one}).replica;
    t.must(ReportMembers{kGroup, 6, 4, {{t.one, Role::kVoter}, {four, Role::kLearner}}});
    // The learner may be the only voter by now.
    EXPECT_EQ(t.must(ReplicaLost{kGroup, four, NodeId{4}}).replica, raft::kNobody);
    EXPECT_TRUE(has_lost_majority(t.branch()));
    t.must(ReportMembers{kGroup, 7, 5, {{t.one, Role::kVoter}}});
    EXPECT_FALSE(has_lost_majority(t.branch())) << "it was not";
    t.must(PlaceReplica{kGroup, 5, NodeId{5}, {}});
}

TEST(DirectoryReplicas, ARemovedNodeGivesUpWhatItHad) {
    Three t;
    t.refuses(Remove{NodeId{2}}, Errc::kRetry, "still has replicas of 1 partitions");
    t.must(Remove{NodeId{2}, true});
    const Replica& gone = t.at_of(t.two);
    EXPECT_TRUE(!gone.is_wanted() && gone.lost && gone.destroyed);
    EXPECT_EQ(t.branch().change, 2);
    t.refuses(PlaceReplica{kGroup, 2, NodeId{2}, {}}, Errc::kInvalid, "not active");
    t.refuses(PlaceReplica{kGroup, 2, NodeId{4}, t.one}, Errc::kRetry, "changing already");
    t.must(PlaceReplica{kGroup, 2, NodeId{4}, {}});
    t.refuses(PlaceReplica{kGroup, 3, NodeId{5}, {}}, Errc::kRetry, "changing already");
    t.must(ReportMembers{kGroup, 4, 3, {{t.one, Role::kVoter}, {t.three, Role::kVoter}}});
    EXPECT_FALSE(t.branch().replicas.contains(t.two));
}

TEST(DirectoryReplicas, AReplicaOfTheDirectoryIsReplacedToo) {
    Three t;
    const ReplicaId old = t.state.find(NodeId{2})->directory_replica;
    const ReplicaLost lost{kDirectoryGroup, old, NodeId{2}};
    const ReplicaId successor = t.must(lost).replica;
    EXPECT_GT(successor, old);
    EXPECT_EQ(t.state.find(NodeId{2})->directory_replica, successor);
    t.ignores(lost);
    EXPECT_EQ(t.state.apply(lost)->replica, successor);
    t.refuses(ReplicaLost{kDirectoryGroup, ReplicaId{999}, NodeId{2}}, Errc::kNotFound,
              "has never been on node 2");
    t.refuses(ReplicaLost{kDirectoryGroup, old, NodeId{99}}, Errc::kNotFound, "no node 99");
}

TEST(DirectoryReplicas, OnlySoManyComeAndGo) {
    Three t;
    ReplicaId last = t.three;
    while (t.branch().replicas.size() < kReplicasMax) {
        last = t.must(ReplicaLost{kGroup, last, NodeId{3}}).replica;
        ASSERT_NE(last, raft::kNobody);
    }
    t.refuses(ReplicaLost{kGroup, last, NodeId{3}}, Errc::kRetry, "wait until some are done");
}

TEST(DirectoryReplicas, WhatACopyDoesNotKnowIsNotDestroyed) {
    const Three t;
    EXPECT_FALSE(may_destroy(t.state, kGroup, ReplicaId{999}));
    EXPECT_FALSE(may_destroy(t.state, GroupId{99}, t.one));
    EXPECT_FALSE(may_destroy(t.state, kDirectoryGroup, ReplicaId{1}));
    EXPECT_FALSE(may_destroy(t.state, kGroup, t.one));
    EXPECT_TRUE(may_destroy(t.state, kGroup, ReplicaId{1})) << "of somebody else";
}

}  // namespace
}  // namespace distkv::directory::test
