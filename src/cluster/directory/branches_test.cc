// Keyspaces with a home and branches that follow it.
#include <gtest/gtest.h>

#include "directory/check.h"
#include "directory/duty.h"
#include "directory/history_test.h"
#include "directory/state.h"

namespace distkv::directory::test {
namespace {

constexpr KeyspaceId kDefault{1};
constexpr RegionId kHome{1};
constexpr RegionId kAway{2};

// Node 1 at home has the two partitions of the default keyspace; nodes 2 and 3 are away.
State two_regions() {
    State state;
    EXPECT_TRUE(state.apply(bootstrap_of(2, 1)).has_value());
    for (const std::uint64_t number : {2, 3}) {
        const Join join{.incarnation = incarnation_of(number),
                        .region = "away",
                        .info = info_of(number),
                        .said = at(number)};
        EXPECT_TRUE(state.apply(join).has_value());
        EXPECT_TRUE(state.apply(Activate{NodeId{number}}).has_value());
    }
    return state;
}

std::string refusal(State& state, const Command& command) {
    const Contents before = state.contents();
    const auto answer = state.apply(command);
    EXPECT_EQ(state.contents(), before);
    return answer ? "" : answer.error().detail;
}

TEST(DirectoryBranches, FollowTheHomeInEachRegion) {
    State state = two_regions();
    const std::vector<GroupId> homes = state.branches_in(kDefault);
    EXPECT_TRUE(state.apply(SetRegions{kDefault, 1, {kHome, kAway}})->changed);
    EXPECT_FALSE(state.apply(SetRegions{kDefault, 1, {kHome, kAway}})->changed);
    EXPECT_FALSE(state.branch_of(kDefault, {0}, kAway));
    const OpenBranches open{kDefault, kAway, {{NodeId{2}}, {NodeId{3}}}};
    EXPECT_TRUE(state.apply(open)->changed);
    EXPECT_FALSE(state.apply(open)->changed);
    EXPECT_EQ(check(state.contents()), std::vector<std::string>{});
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

TEST(DirectoryBranches, AreRefusedWhereTheyCannotBe) {
    State state = two_regions();
    const auto says = [&state](const Command& command, std::string_view text) {
        const std::string why = refusal(state, command);
        EXPECT_TRUE(why.contains(text)) << why;
    };
    says(OpenBranches{kDefault, kAway, {{NodeId{2}}, {NodeId{3}}}},
         "is not configured for region 2");
    says(SetRegions{kDefault, 1, {}}, "at least one region");
    says(SetRegions{kDefault, 1, {kHome, kHome}}, "named once");
    says(SetRegions{kDefault, 1, {kHome, {7}}}, "there is no region 7");
    says(SetRegions{kDefault, 9, {kHome, kAway}}, "read it again");
    ASSERT_TRUE(state.apply(SetRegions{kDefault, 1, {kHome, kAway}}).has_value());
    const GroupId home = state.branches_in(kDefault).front();
    const ReplicaId founder = state.find(home)->initial.front();
    ASSERT_TRUE(state.apply(ReportMembers{home, 1, 1, {{founder, Role::kVoter}}}).has_value());
    says(Place{home, 1, NodeId{2}, founder}, "node 2 is not in home");
    says(OpenBranches{kDefault, kAway, {{NodeId{2}}}}, "has 2 partitions, not 1");
    says(OpenBranches{kDefault, kAway, {{NodeId{1}}, {NodeId{2}}}}, "node 1 is not in region 2");
}

TEST(DirectoryBranches, GoWithTheirRegionAndComeBackAsOthers) {
    State state = two_regions();
    ASSERT_TRUE(state.apply(SetRegions{kDefault, 1, {kHome, kAway}}).has_value());
    const OpenBranches open{kDefault, kAway, {{NodeId{2}}, {NodeId{3}}}};
    ASSERT_TRUE(state.apply(open).has_value());
    ASSERT_TRUE(state.apply(PauseRegion{kDefault, kAway, true}).has_value());
    const GroupId gone = state.branches_in(kDefault, kAway).front();
    const ReplicaId replica = state.find(gone)->initial.front();
    EXPECT_FALSE(may_destroy(state, gone, replica));

    EXPECT_TRUE(state.apply(SetRegions{kDefault, 2, {kHome}})->changed);
    EXPECT_EQ(check(state.contents()), std::vector<std::string>{});
    for (const State& each : {state, State::decode(state.encode()).value()}) {
        EXPECT_TRUE(each.branches_in(kDefault, kAway).empty());
        EXPECT_TRUE(each.branches_on(NodeId{2}).empty());
        EXPECT_TRUE(each.followers_of(each.branches_in(kDefault).front()).empty());
        EXPECT_TRUE(may_destroy(each, gone, replica));
    }

    ASSERT_TRUE(state.apply(SetRegions{kDefault, 3, {kHome, kAway}}).has_value());
    ASSERT_TRUE(state.apply(open).has_value());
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
    EXPECT_TRUE(refusal(state, elsewhere).contains("node 1 is not in region 2"));
    elsewhere.regions = {kAway, {9}};
    EXPECT_TRUE(refusal(state, elsewhere).contains("there is no region 9"));
}

TEST(DirectoryBranches, CanBeSentNothingForAWhile) {
    State state = two_regions();
    EXPECT_TRUE(refusal(state, PauseRegion{kDefault, kAway, true}).contains("not in region 2"));
    ASSERT_TRUE(state.apply(SetRegions{kDefault, 1, {kHome, kAway}}).has_value());
    ASSERT_TRUE(state.apply(OpenBranches{kDefault, kAway, {{NodeId{2}}, {NodeId{3}}}}).has_value());
    const auto is_paused = [&state](RegionId region) {
        return state.is_paused(*state.find(state.branches_in(kDefault, region).front()));
    };
    EXPECT_FALSE(state.apply(PauseRegion{kDefault, kAway, false})->changed);
    EXPECT_TRUE(state.apply(PauseRegion{kDefault, kAway, true})->changed);
    EXPECT_FALSE(state.apply(PauseRegion{kDefault, kAway, true})->changed);
    EXPECT_TRUE(is_paused(kAway));
    EXPECT_FALSE(is_paused(kHome));
    EXPECT_TRUE(State::decode(state.encode()).value().contents() == state.contents());
    EXPECT_TRUE(refusal(state, PauseRegion{kDefault, kHome, true}).contains("has its home in"));
    EXPECT_TRUE(state.apply(PauseRegion{kDefault, kAway, false})->changed);
    EXPECT_FALSE(is_paused(kAway));
}

TEST(DirectoryBranches, ThatAreNotDestroyedYetDoNotKeepTheName) {
    State state = two_regions();
    CreateKeyspace shop{.name = "shop", .created = at(7), .placement = {{NodeId{2}}}};
    const KeyspaceId first = state.apply(shop)->keyspace;
    ASSERT_TRUE(state.apply(DropKeyspace{first}).has_value());
    EXPECT_TRUE(refusal(state, shop).contains("is being dropped")) << "a late retry";
    shop.created = at(8);
    const KeyspaceId second = state.apply(shop).value().keyspace;
    EXPECT_NE(second, first);
    EXPECT_EQ(state.keyspace_named("shop"), second);
    EXPECT_FALSE(state.apply(shop)->changed);
    EXPECT_EQ(State::decode(state.encode()).value().contents(), state.contents());
}

TEST(DirectoryBranches, RegionsCanBeThereBeforeTheirNodes) {
    State state = two_regions();
    EXPECT_TRUE(state.apply(AddRegion{"mars", "1,2"})->changed);
    EXPECT_FALSE(state.apply(AddRegion{"mars", "1,2"})->changed);
    EXPECT_TRUE(state.apply(AddRegion{"mars", "1,3"})->changed);
    EXPECT_EQ(state.cluster().regions.at(RegionId{3}).at, "1,3");
    EXPECT_EQ(check(state.contents()), std::vector<std::string>{});
    EXPECT_TRUE(refusal(state, AddRegion{"mars", "here"}).contains("is not a pair of degrees"));
    EXPECT_TRUE(refusal(state, AddRegion{"Mars", ""}).contains("cannot be added"));
    EXPECT_TRUE(refusal(state, SetRegions{kDefault, 1, {{3}, kHome}}).contains("no active node"));
}

TEST(DirectoryBranches, AreRebuiltWhenTheyHaveLostTheirMajority) {
    State state = two_regions();
    ASSERT_TRUE(state.apply(SetRegions{kDefault, 1, {kHome, kAway}}).has_value());
    ASSERT_TRUE(state.apply(OpenBranches{kDefault, kAway, {{NodeId{2}}, {NodeId{3}}}}).has_value());
    const std::vector<GroupId> before = state.branches_in(kDefault, kAway);
    ASSERT_TRUE(state.apply(Remove{.node = NodeId{2}, .forced = true}).has_value());
    const OpenBranches again{kDefault, kAway, {{NodeId{3}}, {NodeId{3}}}};

    State deposed = state;
    ASSERT_TRUE(deposed.apply(FailOver{.homes = {{state.find(before[0])->follows, 1}}})->changed);
    EXPECT_FALSE(deposed.apply(again)->changed) << "its remains may be all that is left";

    EXPECT_TRUE(state.apply(again)->changed);
    EXPECT_FALSE(state.apply(again)->changed);
    EXPECT_EQ(check(state.contents()), std::vector<std::string>{});
    const std::vector<GroupId> after = state.branches_in(kDefault, kAway);
    EXPECT_EQ(state.find(before[0]), nullptr);
    EXPECT_EQ(state.followers_of(state.branches_in(kDefault)[0]), std::set{after[0]});
    EXPECT_EQ(after[1], before[1]);
}

TEST(DirectoryBranches, GoWithTheirKeyspace) {
    State state = two_regions();
    ASSERT_TRUE(state.apply(SetRegions{kDefault, 1, {kHome, kAway}}).has_value());
    ASSERT_TRUE(state.apply(OpenBranches{kDefault, kAway, {{NodeId{2}}, {NodeId{3}}}}).has_value());
    ASSERT_TRUE(state.apply(DropKeyspace{kDefault}).has_value());
    const Contents dropping = state.contents();
    for (const auto& [group, branch] : dropping.branches) {
        EXPECT_EQ(check(state.contents()), std::vector<std::string>{});
        for (const auto& [id, replica] : branch.replicas) {
            EXPECT_TRUE(state.apply(ReplicaGone{group, id, replica.node}).has_value());
        }
    }
    EXPECT_TRUE(state.contents().branches.empty());
    EXPECT_TRUE(state.contents().keyspaces.empty());
}

}  // namespace
}  // namespace distkv::directory::test
