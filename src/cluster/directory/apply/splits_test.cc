#include "directory/splits.h"

#include <gtest/gtest.h>

#include "directory/branch.h"
#include "directory/history_test.h"
#include "directory/recover.h"

namespace distkv::directory::test {
namespace {

constexpr KeyspaceId kGrowing{1};
constexpr GroupId kWholeHome{2};
constexpr GroupId kWholeBranch{3};

// One partition that is to become four. Its home is on node 1, which has four reactors, and its
// standby on node 2.
struct Growing {
    Growing() {
        Bootstrap first = bootstrap_of(1, 1);
        first.feature_level = model::kFeatureLevel2;
        first.info.reactors = 4;
        done(state, first);
        done(state, join_of(2, "away"));
        done(state, StartServing{NodeId{2}});
        done(state, SetRegions{kGrowing, 1, {RegionId{1}, RegionId{2}}});
        done(state, OpenBranches{kGrowing, RegionId{2}, {{NodeId{2}}}});
        done(state, SetStandbys{kWholeHome, 1, 0, {}, {kWholeBranch}});
        done(state, SetStandbys{kWholeHome, 1, 1, {kWholeBranch}, {kWholeBranch}});
        done(state, set_policy(kGrowing, *state.find(kGrowing), &Policy::partitions_wanted, 4));
    }

    // Returns the command that would finish it.
    Split begin(GroupId home) {
        for (const auto& [group, branch] : std::map(state.contents().branches)) {
            done(state,
                 ReportMembers{group, 0, branch.change, roles_of(founding_membership(branch))});
        }
        const std::uint64_t epoch = state.find(home)->epoch;
        done_once(state, BeginSplit{home, epoch});
        const std::set<GroupId>& twins = state.twins_of(home);
        return {home, epoch, {twins.begin(), twins.end()}, at(9), at(7)};
    }

    State state;
};

TEST(Twins, CountForNothingUntilTheyBecomeTheUpperHalf) {
    Growing growing;
    State& state = growing.state;
    const Split split = growing.begin(kWholeHome);
    EXPECT_EQ(split.twins.size(), 2U);
    EXPECT_EQ(state.followers_of(kWholeHome), std::set{kWholeBranch});
    EXPECT_EQ(state.branches_in(kGrowing, RegionId{2}), std::vector{kWholeBranch});
    refused(state, SetStandbys{kWholeHome, 1, 1, {}, {split.twins[0]}}, Errc::kInvalid,
            "does not follow");
    const std::uint64_t version = state.policy_version_of(*state.find(kWholeHome));

    done_once(state, split);
    const GroupId upper = *state.branch_of(kGrowing, {8192});
    const GroupId standby = *state.branch_of(kGrowing, {8192}, RegionId{2});
    EXPECT_EQ(state.branch_of(kGrowing, {8191}), kWholeHome);
    EXPECT_EQ(state.followers_of(upper), std::set{standby});
    EXPECT_EQ(state.find(upper)->standbys.confirmed, std::vector{standby});
    EXPECT_EQ(state.find(upper)->after, at(9));
    EXPECT_EQ(state.find(upper)->inherits, at(7));
    for (const auto& [group, branch] : state.contents().branches) {
        EXPECT_EQ(branch.epoch, 2U);
        EXPECT_EQ(state.policy_version_of(branch), version + 1);
    }
    EXPECT_EQ(State::decode(state.encode()).value().contents(), state.contents());
}

TEST(Twins, InheritTheAlarmThatRegionsDiffer) {
    Growing growing;
    done_once(growing.state, NoteComparison{kGrowing, {0}, true});
    done(growing.state, growing.begin(kWholeHome));
    done_once(growing.state, NoteComparison{kGrowing, {0}, false});
    EXPECT_EQ(growing.state.find(kGrowing)->differing, std::set{SlotId{8192}});
}

// Otherwise a late Split would give slots away that the home has written to since.
TEST(Twins, EndWithTheirEpochTheirPolicyAndTheirNodes) {
    const Keyspace keyspace = *Growing().state.find(kGrowing);
    const Command ends[] = {GiveUpSplit{kWholeHome, 1, SplitTrouble::kSilence},
                            MoveHome{.group = kWholeHome, .to = kWholeHome, .epoch = 1},
                            FailOver{.homes = {{kWholeHome, 1}}},
                            set_policy(kGrowing, keyspace, &Policy::journal_ms, 1000),
                            SetRegions{kGrowing, keyspace.policy_version, {RegionId{1}}},
                            PauseRegion{kGrowing, RegionId{2}, true},
                            Remove{NodeId{2}, true},
                            DropKeyspace{kGrowing}};
    for (const Command& end : ends) {
        Growing growing;
        const Split split = growing.begin(kWholeHome);
        done(growing.state, end);
        EXPECT_EQ(growing.state.find(split.twins[0]), nullptr) << name_of(end);
        EXPECT_FALSE(growing.state.apply(split)) << name_of(end);
    }
}

TEST(Twins, OfALaterTryInTheSameEpochDoNotTakeAnOldSplit) {
    Growing growing;
    const Split late = growing.begin(kWholeHome);
    done(growing.state, PauseRegion{kGrowing, RegionId{2}, true});
    done(growing.state, PauseRegion{kGrowing, RegionId{2}, false});
    EXPECT_EQ(growing.begin(kWholeHome).epoch, late.epoch);
    refused(growing.state, late, Errc::kInvalid, "has been given up");
}

TEST(Twins, EndWhenAnotherPartitionFailsOver) {
    Growing growing;
    done(growing.state, growing.begin(kWholeHome));
    const Split split = growing.begin(kWholeHome);
    done(growing.state, FailOver{.homes = {{*growing.state.branch_of(kGrowing, {8192}), 2}}});
    refused(growing.state, split, Errc::kInvalid, "has been given up");
    refused(growing.state, BeginSplit{kWholeHome, 2}, Errc::kInvalid, "failing over");
}

TEST(Twins, FillTheReactorsOfANode) {
    Growing growing;
    std::set<base::ReactorId> used;
    while (!homes_to_split(growing.state, kGrowing).empty()) {
        done(growing.state, growing.begin(homes_to_split(growing.state, kGrowing).front()));
    }
    for (const GroupId home : growing.state.branches_in(kGrowing)) {
        used.insert(*growing.state.reactor_of(home, NodeId{1}));
    }
    EXPECT_EQ(used.size(), 4U);
}

TEST(Twins, AreKeptByARecoveryOnlyIfAReplicaHasLoggedTheSplit) {
    Growing growing;
    const Split split = growing.begin(kWholeHome);
    const auto recover = [&](const LoggedSlots& logged) {
        return recovered(growing.state.contents(), {NodeId{2}}, ClusterId{99}, at(20), logged)
            .value();
    };
    EXPECT_EQ(recover({}).branches.size(), 2U);
    const Contents after = recover({{kWholeBranch, {{0}, {8192}}}});
    EXPECT_EQ(after.keyspaces.at(kGrowing).partitions, 2U);
    EXPECT_EQ(after.branches.at(split.twins[0]).slots, model::SlotRange({8192}, {16384}));
    EXPECT_EQ(after.branches.at(split.twins[1]).deposed, Deposed::kAtAnyCost);
}

}  // namespace
}  // namespace distkv::directory::test
