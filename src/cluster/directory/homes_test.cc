// The home of a partition moves from one of its branches to another.
#include <gtest/gtest.h>

#include "base/mutant.h"
#include "directory/check.h"
#include "directory/history_test.h"
#include "directory/state.h"

namespace distkv::directory::test {
namespace {

constexpr KeyspaceId kDefault{1};
constexpr RegionId kHome{1};
constexpr RegionId kAway{2};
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
    EXPECT_TRUE(state.apply(bootstrap_of(1, 1)).has_value());
    for (const std::uint64_t number : {2, 3}) {
        const Join join{.incarnation = incarnation_of(number),
                        .region = number == 2 ? "away" : "far",
                        .info = info_of(number),
                        .said = at(number)};
        EXPECT_TRUE(state.apply(join).has_value());
        EXPECT_TRUE(state.apply(Activate{NodeId{number}}).has_value());
    }
    EXPECT_TRUE(state.apply(SetRegions{kDefault, 1, {kHome, kAway, kFar}}).has_value());
    EXPECT_TRUE(state.apply(OpenBranches{kDefault, kAway, {{NodeId{2}}}}).has_value());
    EXPECT_TRUE(state.apply(OpenBranches{kDefault, kFar, {{NodeId{3}}}}).has_value());
    all.home = state.branches_in(kDefault).front();
    all.away = state.branches_in(kDefault, kAway).front();
    all.far = state.branches_in(kDefault, kFar).front();
    return all;
}

std::string refusal(State& state, const Command& command) {
    const Contents before = state.contents();
    const auto answer = state.apply(command);
    EXPECT_EQ(state.contents(), before);
    return answer ? "" : answer.error().detail;
}

TEST(DirectoryLevels, NoKeyspaceIsMadeBounded) {
    State state = three_branches().state;
    CreateKeyspace create{
        .name = "b", .policy = {.replication_factor = 1}, .placement = {{NodeId{1}}}};
    create.policy.level = model::Level::kBounded;
    EXPECT_TRUE(refusal(state, create).contains("only a request can"));
}

TEST(DirectoryWeights, ANodeOfWeightZeroIsGivenNothing) {
    State state = three_branches().state;
    Join join{
        .incarnation = incarnation_of(4), .region = "vote", .info = info_of(4), .said = at(4)};
    join.info.weight = 0;
    const NodeId node = state.apply(join).value().node;
    ASSERT_TRUE(state.apply(Activate{node}));
    EXPECT_TRUE(state.apply(SetDirectoryVoters{{NodeId{1}, node}}));
    EXPECT_TRUE(refusal(state, SetRegions{kDefault, 2, {kHome, state.find(node)->region}})
                    .starts_with("vote holds no data"));
    CreateKeyspace anywhere{
        .name = "any", .policy = {.replication_factor = 2}, .placement = {{node}}};
    EXPECT_TRUE(refusal(state, anywhere).contains("weight 0"));
    anywhere.placement = {{NodeId{1}}};
    const GroupId group = state.branches_in(state.apply(anywhere).value().keyspace).front();
    EXPECT_TRUE(refusal(state, Place{group, 1, node, {}}).contains("weight 0"));
    EXPECT_TRUE(refusal(state, UpdateMember{NodeId{2}, incarnation_of(2), join.info, at(9)})
                    .contains("drain it first"));
}

TEST(DirectoryHomes, MoveToTheFirstOfTheRegions) {
    auto [state, home, away, far] = three_branches();
    EXPECT_EQ(state.home_wanted(home), std::nullopt);
    ASSERT_TRUE(state.apply(SetRegions{kDefault, 2, {kAway, kHome, kFar}})->changed);
    EXPECT_EQ(state.home_wanted(home), away);
    EXPECT_TRUE(refusal(state, PauseRegion{kDefault, kAway, true}).contains("has its home in"));
    EXPECT_TRUE(refusal(state, PauseRegion{kDefault, kHome, true}).contains("has its home in"));
    EXPECT_TRUE(refusal(state, SetRegions{kDefault, 3, {kAway, kFar}}).contains("move it first"));

    const MoveHome move{.group = home, .to = away, .epoch = 1, .after = at(5)};
    EXPECT_TRUE(state.apply(move)->changed);
    EXPECT_FALSE(state.apply(move)->changed);
    EXPECT_EQ(check(state.contents()), std::vector<std::string>{});
    for (const State& each : {state, State::decode(state.encode()).value()}) {
        EXPECT_EQ(each.branch_of(kDefault, {0}), away);
        EXPECT_EQ(each.branch_of(kDefault, {0}, kHome), home);
        EXPECT_EQ(each.followers_of(away), (std::set{home, far}));
        EXPECT_TRUE(each.followers_of(home).empty());
        EXPECT_EQ(each.find(far)->epoch, 2);
        EXPECT_EQ(each.find(away)->after, at(5));
        EXPECT_EQ(each.home_wanted(away), std::nullopt);
    }
    EXPECT_TRUE(state.apply(SetRegions{kDefault, 3, {kAway, kFar}})->changed);
    EXPECT_EQ(state.find(home), nullptr);
}

TEST(DirectoryHomes, MayStayAfterAll) {
    auto [state, home, away, far] = three_branches();
    const MoveHome stay{.group = home, .to = home, .epoch = 1, .after = at(5)};
    EXPECT_TRUE(state.apply(stay)->changed);
    EXPECT_FALSE(state.apply(stay)->changed);
    EXPECT_EQ(state.find(home)->after, time::Hlc{});
    EXPECT_EQ(state.find(far)->epoch, 2);
    EXPECT_EQ(state.followers_of(home), (std::set{away, far}));
    EXPECT_EQ(check(state.contents()), std::vector<std::string>{});
}

TEST(DirectoryHomes, DoNotMoveByAnOldPlan) {
    auto [state, home, away, far] = three_branches();
    const auto says = [&state](const Command& command, std::string_view text) {
        const std::string why = refusal(state, command);
        EXPECT_TRUE(why.contains(text)) << why;
    };
    says(MoveHome{.group = away, .to = far, .epoch = 1}, "not the home");
    ASSERT_TRUE(state.apply(MoveHome{.group = home, .to = away, .epoch = 1})->changed);
    says(MoveHome{.group = home, .to = far, .epoch = 1}, "plan again");
    says(MoveHome{.group = away, .to = far, .epoch = 1}, "is at epoch 2");
    says(MoveHome{.group = away, .to = GroupId{99}, .epoch = 2}, "there is no partition 99");
    ASSERT_TRUE(state.apply(PauseRegion{kDefault, kFar, true}).has_value());
    says(SetRegions{kDefault, 2, {kFar, kAway, kHome}}, "resume it");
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

TEST(DirectoryHomes, AreDeposedAndSucceeded) {
    auto [state, home, away, far] = three_branches();
    ASSERT_EQ(state.find(kDefault)->protection.acknowledge, Acknowledge::kSemiSync);
    const FailOver silent{.homes = {{home, 1}}, .at = at(5), .silent_ms = 2000};
    EXPECT_TRUE(state.apply(silent)->changed);
    EXPECT_FALSE(state.apply(silent)->changed);
    EXPECT_TRUE(refusal(state, SetStandbys{home, 2, 0, {}, {away}}).contains("is deposed"));
    EXPECT_TRUE(
        refusal(state, MoveHome{.group = home, .to = home, .epoch = 1}).contains("at epoch 2"));
    const MoveHome lossy{.group = home,
                         .to = away,
                         .epoch = 2,
                         .at = at(6),
                         .level = {far},
                         .lossy = true,
                         .kept_until = at(3),
                         .cuts = true};
    EXPECT_TRUE(refusal(state, lossy).contains("must not lose"));
    EXPECT_TRUE(
        state.apply(FailOver{.cause = FailoverCause::kForced, .homes = {{home, 2}}})->changed);
    EXPECT_TRUE(state.apply(lossy)->changed);
    EXPECT_EQ(state.find(away)->standbys.confirmed, std::vector{far});
    EXPECT_EQ(state.home_wanted(away), std::nullopt) << "it does not fail back";
    ASSERT_EQ(state.find(kDefault)->failovers.size(), 1);
    const Failover& told = state.find(kDefault)->failovers.front();
    EXPECT_TRUE(told.is_finished());
    EXPECT_EQ(std::tuple(told.from, told.to, told.finished, told.kept_until),
              std::tuple(kHome, kAway, at(6), at(3)));
    EXPECT_FALSE(state.apply(GiveUpCut{kDefault, at(2)})->changed);
    EXPECT_TRUE(told.is_cut);
    EXPECT_TRUE(state.apply(GiveUpCut{kDefault, at(3)})->changed);
    EXPECT_FALSE(told.is_cut);
    EXPECT_EQ(State::decode(state.encode()).value().contents(), state.contents());
}

}  // namespace
}  // namespace distkv::directory::test
