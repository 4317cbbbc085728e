// Keyspaces with a home and branches that follow it.
#include <gtest/gtest.h>

#include "directory/check.h"
#include "directory/duty.h"
#include "directory/history_test.h"
#include "directory/state.h"

namespace distkv::directory::test {
namespace {

using enum Errc;

constexpr KeyspaceId kDefault{1};
constexpr RegionId kHome{1};
constexpr RegionId kAway{2};

// Node 1 at home has the two partitions of the default keyspace; nodes 2 and 3 are away.
State two_regions() {
    State state;
    done(state, bootstrap_of(2, 1));
    for (const std::uint64_t number : {2, 3}) {
        done(state, join_of(number, "away"));
        done(state, StartServing{NodeId{number}});
    }
    return state;
}

TEST(DirectoryBranches, FollowTheHomeInEachRegion) {
    State state = two_regions();
    const std::vector<GroupId> homes = state.branches_in(kDefault);
    done_once(state, SetRegions{kDefault, 1, {kHome, kAway}});
    EXPECT_FALSE(state.branch_of(kDefault, {0}, kAway));
    const OpenBranches open{kDefault, kAway, {{NodeId{2}}, {NodeId{3}}}};
    done_once(state, open);
    const State read = State::decode(state.encode()).value();
    EXPECT_EQ(read.contents(), state.contents());
    for (const State& each : {state, read}) {
        EXPECT_EQ(each.branches_in(kDefault), homes);
        EXPECT_EQ(each.branches_in(kDefault, kHome), homes);
        const std::vector<GroupId> away = each.branches_in(kDefault, kAway);
        ASSERT_EQ(away.size(), 2);
        EXPECT_EQ(each.branch_of(kDefault, {model::kSlots - 1}, kAway), away[1]);
        EXPECT_EQ(each.followers_of(homes[0]), std::set{away[0]});
        EXPECT_EQ(each.find(away[1])->follows, homes[1]);
        EXPECT_TRUE(each.followers_of(away[0]).empty());
    }
}

TEST(DirectoryBranches, KeepTheirOwnModeWhileThatOfTheKeyspaceChanges) {
    State state = two_regions();
    done(state, SetRegions{kDefault, 1, {kHome, kAway}});
    done(state, OpenBranches{kDefault, kAway, {{NodeId{2}}, {NodeId{3}}}});
    const std::vector<GroupId> homes = state.branches_in(kDefault);
    const std::vector<GroupId> away = state.branches_in(kDefault, kAway);
    const auto keyspace = [&state] { return *state.find(kDefault); };
    const auto ask_for = [&](const ModeSetting& setting) {
        Policy policy{.level = model::Level::kSession};
        policy.set_mode(setting);
        done(state, SetPolicy{kDefault, keyspace().policy_version, policy});
    };
    const auto change = [&](std::size_t i) {
        const std::uint64_t epoch = state.find(homes[i])->epoch;
        done(state, SealPartition{homes[i], epoch});
        done(state, ChangeMode{homes[i], epoch, {away[i]}, {}, {}});
    };
    const auto has_home = [&](std::size_t i) {
        EXPECT_EQ(state.find(homes[i])->is_sole_home(), state.find(away[i])->is_follower());
        return state.find(homes[i])->is_sole_home();
    };
    EXPECT_FALSE(keyspace().may_have_conflicts());

    ask_for(Active{});
    EXPECT_TRUE(has_home(0) && has_home(1));
    EXPECT_FALSE(keyspace().strictest_rules().has_transactions);
    change(0);
    EXPECT_TRUE(!has_home(0) && has_home(1));

    ask_for(Primary{});
    EXPECT_TRUE(!has_home(0) && has_home(1));
    EXPECT_FALSE(keyspace().strictest_rules().has_transactions);
    change(0);
    EXPECT_TRUE(has_home(0) && has_home(1));
    EXPECT_TRUE(keyspace().strictest_rules().has_transactions);
    EXPECT_TRUE(keyspace().may_have_conflicts());
}

TEST(DirectoryBranches, AreRefusedWhereTheyCannotBe) {
    State state = two_regions();
    refused(state, OpenBranches{kDefault, kAway, {{NodeId{2}}, {NodeId{3}}}}, kInvalid,
            "is not configured for region 2");
    refused(state, SetRegions{kDefault, 1, {}}, kInvalid, "at least one region");
    refused(state, SetRegions{kDefault, 1, {kHome, kHome}}, kInvalid, "named once");
    refused(state, SetRegions{kDefault, 1, {kHome, {7}}}, kInvalid, "there is no region 7");
    refused(state, SetRegions{kDefault, 9, {kHome, kAway}}, kInvalid, "read it again");
    done(state, SetRegions{kDefault, 1, {kHome, kAway}});
    const GroupId home = state.branches_in(kDefault).front();
    const ReplicaId founder = state.find(home)->initial.front();
    done(state, ReportMembers{home, 1, 1, {{founder, Role::kVoter}}});
    refused(state, PlaceReplica{home, 1, NodeId{2}, founder}, kInvalid, "node 2 is not in home");
    refused(state, OpenBranches{kDefault, kAway, {{NodeId{2}}}}, kInvalid,
            "has 2 partitions, not 1");
    refused(state, OpenBranches{kDefault, kAway, {{NodeId{1}}, {NodeId{2}}}}, kInvalid,
            "node 1 is not in region 2");
}

TEST(DirectoryBranches, GoWithTheirRegionAndComeBackAsOthers) {
    State state = two_regions();
    done(state, SetRegions{kDefault, 1, {kHome, kAway}});
    const OpenBranches open{kDefault, kAway, {{NodeId{2}}, {NodeId{3}}}};
    done(state, open);
    done(state, PauseRegion{kDefault, kAway, true});
    const GroupId gone = state.branches_in(kDefault, kAway).front();
    const ReplicaId replica = state.find(gone)->initial.front();
    EXPECT_FALSE(may_destroy(state, gone, replica));

    done_once(state, SetRegions{kDefault, 2, {kHome}});
    for (const State& each : {state, State::decode(state.encode()).value()}) {
        EXPECT_TRUE(each.branches_in(kDefault, kAway).empty());
        EXPECT_TRUE(each.branches_on(NodeId{2}).empty());
        EXPECT_TRUE(each.followers_of(each.branches_in(kDefault).front()).empty());
        EXPECT_TRUE(may_destroy(each, gone, replica));
    }

    done(state, SetRegions{kDefault, 3, {kHome, kAway}});
    done(state, open);
    EXPECT_GT(state.branches_in(kDefault, kAway).front(), gone);
    EXPECT_FALSE(state.is_paused(*state.find(state.branches_in(kDefault, kAway).front())));
    EXPECT_EQ(check(state.contents()), std::vector<std::string>{});
}

TEST(DirectoryBranches, CanBeMadeTogetherWithTheirKeyspace) {
    State state = two_regions();
    const CreateKeyspace create{.name = "shop",
                                .policy = {.replication_factor = 1},
                                .created = at(9),
                                .placement = {{NodeId{3}}},
                                .regions = {kAway, kHome}};
    const KeyspaceId shop = state.apply(create)->keyspace;
    EXPECT_EQ(state.apply(create)->keyspace, shop);
    EXPECT_EQ(check(state.contents()), std::vector<std::string>{});
    EXPECT_EQ(state.find(state.branches_in(shop).front())->region, kAway);
    ASSERT_TRUE(state.apply(OpenBranches{shop, kHome, {{NodeId{1}}}})->changed);
    EXPECT_EQ(decode_command(encode(create)).value(), Command(create));

    CreateKeyspace elsewhere = create;
    elsewhere.name = "elsewhere";
    elsewhere.placement = {{NodeId{1}}};
    refused(state, elsewhere, kInvalid, "node 1 is not in region 2");
    elsewhere.regions = {kAway, {9}};
    refused(state, elsewhere, kInvalid, "there is no region 9");
}

TEST(DirectoryBranches, CanBeSentNothingForAWhile) {
    State state = two_regions();
    refused(state, PauseRegion{kDefault, kAway, true}, kInvalid, "not in region away");
    done(state, SetRegions{kDefault, 1, {kHome, kAway}});
    done(state, OpenBranches{kDefault, kAway, {{NodeId{2}}, {NodeId{3}}}});
    const auto is_paused = [&state](RegionId region) {
        return state.is_paused(*state.find(state.branches_in(kDefault, region).front()));
    };
    EXPECT_FALSE(state.apply(PauseRegion{kDefault, kAway, false})->changed);
    done_once(state, PauseRegion{kDefault, kAway, true});
    EXPECT_TRUE(is_paused(kAway));
    EXPECT_FALSE(is_paused(kHome));
    EXPECT_TRUE(State::decode(state.encode()).value().contents() == state.contents());
    refused(state, PauseRegion{kDefault, kHome, true}, kInvalid, "has its home in");
    EXPECT_TRUE(state.apply(PauseRegion{kDefault, kAway, false})->changed);
    EXPECT_FALSE(is_paused(kAway));
}

TEST(DirectoryBranches, ThatAreNotDestroyedYetDoNotKeepTheName) {
    State state = two_regions();
    CreateKeyspace shop{.name = "shop", .created = at(7), .placement = {{NodeId{2}}}};
    const KeyspaceId first = state.apply(shop)->keyspace;
    done(state, DropKeyspace{first});
    refused(state, shop, kRetry, "is being dropped");  // A late retry.
    shop.created = at(8);
    const KeyspaceId second = state.apply(shop).value().keyspace;
    EXPECT_NE(second, first);
    EXPECT_EQ(state.keyspace_named("shop"), second);
    EXPECT_FALSE(state.apply(shop)->changed);
    EXPECT_EQ(State::decode(state.encode()).value().contents(), state.contents());
}

TEST(DirectoryBranches, RegionsCanBeThereBeforeTheirNodes) {
    State state = two_regions();
    done_once(state, AddRegion{"mars", "1,2"});
    EXPECT_TRUE(state.apply(AddRegion{"mars", "1,3"})->changed);
    EXPECT_EQ(state.cluster().regions.at(RegionId{3}).at, "1,3");
    EXPECT_EQ(check(state.contents()), std::vector<std::string>{});
    refused(state, AddRegion{"mars", "here"}, kInvalid, "is not a pair of degrees");
    refused(state, AddRegion{"Mars", ""}, kInvalid, "cannot be added");
    refused(state, SetRegions{kDefault, 1, {{3}, kHome}}, kInvalid, "no active node");
}

TEST(DirectoryBranches, AreRebuiltWhenTheyHaveLostTheirMajority) {
    State state = two_regions();
    done(state, SetRegions{kDefault, 1, {kHome, kAway}});
    done(state, OpenBranches{kDefault, kAway, {{NodeId{2}}, {NodeId{3}}}});
    const std::vector<GroupId> before = state.branches_in(kDefault, kAway);
    done(state, Remove{.node = NodeId{2}, .forced = true});
    const OpenBranches again{kDefault, kAway, {{NodeId{3}}, {NodeId{3}}}};

    State deposed = state;
    ASSERT_TRUE(deposed.apply(FailOver{.homes = {{state.find(before[0])->follows, 1}}})->changed);
    EXPECT_FALSE(deposed.apply(again)->changed) << "its remains may be all that is left";

    done_once(state, again);
    const std::vector<GroupId> after = state.branches_in(kDefault, kAway);
    EXPECT_EQ(state.find(before[0]), nullptr);
    EXPECT_EQ(state.followers_of(state.branches_in(kDefault)[0]), std::set{after[0]});
    EXPECT_EQ(after[1], before[1]);
}

TEST(DirectoryBranches, GoWithTheirKeyspace) {
    State state = two_regions();
    done(state, SetRegions{kDefault, 1, {kHome, kAway}});
    done(state, OpenBranches{kDefault, kAway, {{NodeId{2}}, {NodeId{3}}}});
    done(state, DropKeyspace{kDefault});
    const Contents dropping = state.contents();
    for (const auto& [group, branch] : dropping.branches) {
        for (const auto& [id, replica] : branch.replicas) {
            done(state, ReplicaGone{group, id, replica.node});
        }
    }
    EXPECT_TRUE(state.contents().branches.empty());
    EXPECT_TRUE(state.contents().keyspaces.empty());
}

}  // namespace
}  // namespace distkv::directory::test
