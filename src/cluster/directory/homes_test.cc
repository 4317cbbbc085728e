// The home of a partition moves from one of its branches to another.
#include <gtest/gtest.h>

#include "directory/global.h"
#include "directory/history_test.h"
#include "directory/state.h"

namespace distkv::directory::test {
namespace {

using enum Errc;

constexpr KeyspaceId kMoving{1};
constexpr RegionId kFirstHome{1};
constexpr RegionId kNextHome{2};
constexpr RegionId kFar{3};

struct ThreeBranches {
    State state;
    GroupId home;
    GroupId away;
    GroupId far;
};

// One partition, with a branch on the node of each region.
ThreeBranches three_branches() {
    ThreeBranches all;
    State& state = all.state;
    done(state, bootstrap_of(1, 1));
    for (const std::uint64_t number : {2, 3}) {
        done(state, join_of(number, number == 2 ? "away" : "far"));
        done(state, StartServing{NodeId{number}});
    }
    done(state, SetRegions{kMoving, 1, {kFirstHome, kNextHome, kFar}});
    done(state, OpenBranches{kMoving, kNextHome, {{NodeId{2}}}});
    done(state, OpenBranches{kMoving, kFar, {{NodeId{3}}}});
    all.home = state.branches_in(kMoving).front();
    all.away = state.branches_in(kMoving, kNextHome).front();
    all.far = state.branches_in(kMoving, kFar).front();
    return all;
}

State at_level_2(Contents contents) {
    contents.cluster.feature_level = model::kFeatureLevel2;
    for (auto& [node, member] : contents.members) {
        member.info.feature_level = model::kFeatureLevel2;
    }
    const Result<State> state = State::decode(contents.encode());
    EXPECT_TRUE(state.has_value()) << to_string(state.error());
    return state.value_or(State());
}

// The home has only voters abroad, which are leaving, when its keyspace becomes global. They cannot
// leave before there are new ones, and their nodes are the only ones there (mixed seed 3410).
TEST(DirectoryHomes, AGroupThatMustSpanKeepsItsLeavingVoters) {
    auto [state, home, away, far] = three_branches();
    Contents contents = state.contents();
    contents.keyspaces.at(kMoving).set_mode(Global{{kFirstHome, kNextHome, kFar}});
    Branch& branch = contents.branches.at(home);
    branch.reported_change = ++branch.change;
    branch.reported_index = 5;
    for (const std::uint64_t node : {2, 3}) {
        branch.replicas[ReplicaId{contents.cluster.next_replica.value++}] = {
            .node = NodeId{node},
            .wanted = Wanted::kGone,
            .since = branch.change,
            .role = Role::kVoter};
    }
    const PlaceAll everywhere{home, branch.change, {NodeId{1}, NodeId{2}, NodeId{3}}};
    state = at_level_2(contents);
    done_once(state, everywhere);
    EXPECT_EQ(wanted_nodes(*state.find(home)), everywhere.nodes);
    EXPECT_EQ(state.find(home)->replicas.size(), 3U);
}

TEST(Rejoining, AForgottenMoveGetsANewEpochAndAForgottenOrderIsRefused) {
    auto [state, home, away, far] = three_branches();
    state = at_level_2(state.contents());
    done(state, AddRegion{"shared", ""});
    State witness = state;
    done(witness, MoveHome{.group = home, .to = away, .epoch = 1});
    done_once(state, Rejoin::of({2}, witness.contents()));
    EXPECT_EQ(state.find(away)->epoch, 3U);
    EXPECT_EQ(state.find(away)->follows, home);
    EXPECT_GT(state.revision(), witness.revision());

    witness = state;
    done(witness, AddRegion{"forgotten", ""});
    done(state, AddRegion{"later", ""});
    EXPECT_EQ(state.apply(Rejoin::of({2}, witness.contents())).value().node, kNoNode);
    EXPECT_TRUE(state.find(NodeId{2})->knows_more);
    EXPECT_EQ(state.find(away)->epoch, 3U);
}

TEST(DirectoryLevels, NoKeyspaceIsMadeBounded) {
    State state = three_branches().state;
    CreateKeyspace create{
        .name = "b", .policy = {.replication_factor = 1}, .placement = {{NodeId{1}}}};
    create.policy.level = model::Level::kBounded;
    refused(state, create, kInvalid, "only a request can");
}

TEST(DirectoryWeights, ANodeOfWeightZeroIsGivenNothing) {
    State state = three_branches().state;
    Join join = join_of(4, "vote");
    join.info.weight = 0;
    const NodeId node = state.apply(join).value().node;
    ASSERT_TRUE(state.apply(StartServing{node}));
    EXPECT_TRUE(state.apply(SetDirectoryVoters{{NodeId{1}, node}}));
    refused(state, SetRegions{kMoving, 2, {kFirstHome, state.find(node)->region}}, kInvalid,
            "vote holds no data");
    CreateKeyspace anywhere{
        .name = "any", .policy = {.replication_factor = 2}, .placement = {{node}}};
    refused(state, anywhere, kInvalid, "weight 0");
    anywhere.placement = {{NodeId{1}}};
    const GroupId group = state.branches_in(state.apply(anywhere).value().keyspace).front();
    refused(state, PlaceReplica{group, 1, node, {}}, kInvalid, "weight 0");
    refused(state, UpdateMember{NodeId{2}, incarnation_of(2), join.info, at(9)}, kInvalid,
            "drain it first");
}

TEST(DirectoryHomes, MoveToTheFirstOfTheRegions) {
    auto [state, home, away, far] = three_branches();
    EXPECT_EQ(state.home_wanted(home), std::nullopt);
    ASSERT_TRUE(state.apply(SetRegions{kMoving, 2, {kNextHome, kFirstHome, kFar}})->changed);
    EXPECT_EQ(state.home_wanted(home), away);
    refused(state, PauseRegion{kMoving, kNextHome, true}, kInvalid, "has its home in");
    refused(state, PauseRegion{kMoving, kFirstHome, true}, kInvalid, "has its home in");
    refused(state, SetRegions{kMoving, 3, {kNextHome, kFar}}, kInvalid, "move it first");

    const MoveHome move{.group = home, .to = away, .epoch = 1, .after = at(5)};
    done_once(state, move);
    for (const State& each : {state, State::decode(state.encode()).value()}) {
        EXPECT_EQ(each.branch_of(kMoving, {0}), away);
        EXPECT_EQ(each.branch_of(kMoving, {0}, kFirstHome), home);
        EXPECT_EQ(each.followers_of(away), (std::set{home, far}));
        EXPECT_TRUE(each.followers_of(home).empty());
        EXPECT_EQ(each.find(far)->epoch, 2);
        EXPECT_EQ(each.find(away)->after, at(5));
        EXPECT_EQ(each.home_wanted(away), std::nullopt);
    }
    EXPECT_TRUE(state.apply(SetRegions{kMoving, 3, {kNextHome, kFar}})->changed);
    EXPECT_EQ(state.find(home), nullptr);
}

TEST(DirectoryHomes, RememberThatTheirRegionsDiffer) {
    State state = at_level_2(three_branches().state.contents());
    done_once(state, NoteComparison{kMoving, {0}, true});
    EXPECT_EQ(State::decode(state.encode()).value().find(kMoving)->differing.size(), 1U);
    refused(state, NoteComparison{kMoving, {1}, true}, kInvalid, "no partition begins");
    done_once(state, NoteComparison{kMoving, {0}, false});
    EXPECT_TRUE(state.find(kMoving)->differing.empty());
}

// A session is told of each loss whose revision is above the last one that it was checked against.
TEST(DirectoryHomes, TheFailoverThatEndsLastHasTheLatestLoss) {
    State state;
    done(state, bootstrap_of(2, 1));
    done(state, join_of(2, "away"));
    done(state, StartServing{NodeId{2}});
    done(state, SetRegions{kMoving, 1, {kFirstHome, kNextHome}});
    done(state, OpenBranches{kMoving, kNextHome, {{NodeId{2}}, {NodeId{2}}}});
    const std::vector<GroupId> homes = state.branches_in(kMoving);
    const std::vector<GroupId> aways = state.branches_in(kMoving, kNextHome);
    const auto lose = [&state](GroupId from, GroupId to) {
        done(state,
             MoveHome{.group = from, .to = to, .epoch = state.find(from)->epoch, .lossy = true});
    };
    done(state, FailOver{.cause = FailoverCause::kForced, .homes = {{homes[0], 1}, {homes[1], 1}}});
    lose(homes[0], aways[0]);
    done(state, FailOver{.cause = FailoverCause::kForced, .homes = {{aways[0], 3}}});
    lose(aways[0], homes[0]);
    lose(homes[1], aways[1]);
    const std::vector<Failover>& all = state.find(kMoving)->failovers;
    ASSERT_EQ(all.size(), 2U);
    EXPECT_GT(all[0].loss_revision, all[1].loss_revision);
}

TEST(DirectoryHomes, MayStayAfterAll) {
    auto [state, home, away, far] = three_branches();
    const MoveHome stay{.group = home, .to = home, .epoch = 1, .after = at(5)};
    done_once(state, stay);
    EXPECT_EQ(state.find(home)->after, Hlc{});
    EXPECT_EQ(state.find(far)->epoch, 2);
    EXPECT_EQ(state.followers_of(home), (std::set{away, far}));
}

TEST(DirectoryHomes, DoNotMoveByAnOldPlan) {
    auto [state, home, away, far] = three_branches();
    refused(state, MoveHome{.group = away, .to = far, .epoch = 1}, kInvalid, "not the home");
    ASSERT_TRUE(state.apply(MoveHome{.group = home, .to = away, .epoch = 1})->changed);
    refused(state, MoveHome{.group = home, .to = far, .epoch = 1}, kInvalid, "plan again");
    refused(state, MoveHome{.group = away, .to = far, .epoch = 1}, kInvalid, "is at epoch 2");
    refused(state, MoveHome{.group = away, .to = GroupId{99}, .epoch = 2}, kNotFound,
            "there is no partition 99");
    done(state, PauseRegion{kMoving, kFar, true});
    refused(state, SetRegions{kMoving, 2, {kFar, kNextHome, kFirstHome}}, kInvalid, "resume it");
}

// A leader's confirmation is delayed, while its successor drops that standby and wants it again.
bool takes_a_late_confirmation() {
    auto [state, home, away, far] = three_branches();
    EXPECT_TRUE(state.apply(SetStandbys{home, 1, 0, {away}, {away}})->changed);
    EXPECT_TRUE(state.find(home)->standbys.confirmed.empty()) << "the home did not wait for it yet";
    EXPECT_TRUE(state.apply(SetStandbys{home, 1, 1, {}, {}})->changed);
    EXPECT_TRUE(state.apply(SetStandbys{home, 1, 2, {}, {away}})->changed);
    static_cast<void>(state.apply(SetStandbys{home, 1, 1, {away}, {away}}));
    return !state.find(home)->standbys.confirmed.empty();
}

TEST(DirectoryHomes, ConfirmOnlyTheStandbysThatTheyWaitFor) {
    EXPECT_FALSE(takes_a_late_confirmation());
#if DISTKV_MUTANTS
    const base::PlantedBug bug("directory_confirms_by_an_old_view");
    EXPECT_TRUE(takes_a_late_confirmation());
#endif
}

TEST(DirectoryHomes, KeepTheirStandbysOnceTheirNodesAreRemoved) {
    auto [state, home, away, far] = three_branches();
    const ReplicaId founder = state.find(home)->replicas.begin()->first;
    done(state, ReportMembers{home, 1, 1, {{founder, Role::kVoter}}});
    done(state, SetStandbys{home, 1, 0, {}, {away}});
    done(state, SetStandbys{home, 1, 1, {away}, {away}});
    done(state, SetDirectoryVoters{{NodeId{2}}});
    done(state, Remove{.node = NodeId{1}, .forced = true});
    refused(state, SetStandbys{home, 1, 1, {}, {}}, kInvalid, "has lost its majority");
    EXPECT_EQ(state.find(home)->standbys.confirmed, std::vector{away});
}

TEST(DirectoryHomes, AreDeposedAndSucceeded) {
    auto [state, home, away, far] = three_branches();
    ASSERT_EQ(state.find(kMoving)->protection.acknowledge, Acknowledge::kSemiSync);
    const FailOver silent{.homes = {{home, 1}}, .at = at(5), .silent_ms = 2000};
    done_once(state, silent);
    refused(state, SetStandbys{home, 2, 0, {}, {away}}, kInvalid, "is deposed");
    refused(state, MoveHome{.group = home, .to = home, .epoch = 1}, kInvalid, "at epoch 2");
    const MoveHome lossy{.group = home,
                         .to = away,
                         .epoch = 2,
                         .at = at(6),
                         .level = {far},
                         .lossy = true,
                         .kept_until = at(3),
                         .cuts = true};
    refused(state, lossy, kInvalid, "must not lose");
    EXPECT_TRUE(
        state.apply(FailOver{.cause = FailoverCause::kForced, .homes = {{home, 2}}})->changed);
    EXPECT_TRUE(state.apply(lossy)->changed);
    EXPECT_EQ(state.find(away)->standbys.confirmed, std::vector{far});
    EXPECT_EQ(state.home_wanted(away), std::nullopt) << "it does not fail back";
    ASSERT_EQ(state.find(kMoving)->failovers.size(), 1);
    const Failover& told = state.find(kMoving)->failovers.front();
    EXPECT_TRUE(told.is_finished());
    EXPECT_EQ(std::tuple(told.from, told.to, told.finished, told.kept_until),
              std::tuple(kFirstHome, kNextHome, at(6), at(3)));
    EXPECT_FALSE(state.apply(GiveUpCut{kMoving, at(2)})->changed);
    EXPECT_TRUE(told.is_cut);
    EXPECT_TRUE(state.apply(GiveUpCut{kMoving, at(3)})->changed);
    EXPECT_FALSE(told.is_cut);
    EXPECT_EQ(State::decode(state.encode()).value().contents(), state.contents());
}

}  // namespace
}  // namespace distkv::directory::test
