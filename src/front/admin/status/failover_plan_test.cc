// Tests the plan for moving the homes out of a region.
#include "admin/status/failover_plan.h"

#include "admin/small_planet_test.h"

namespace distkv::admin {
namespace {

class FailoverPlanTest : public testing::Test {
protected:
    // Plans as if the branches of these regions answer, and last heard the home `silence` ago.
    std::vector<KeyspacePlan> plan(const std::vector<std::uint64_t>& regions,
                                   Duration silence = control::kFailoverSilence) {
        control::Survivors survivors;
        for (const auto& [group, branch] : state.contents().branches) {
            if (std::ranges::count(regions, branch.region.value) > 0) {
                survivors[group].silence = silence;
            }
        }
        const auto is_silent = [&](GroupId group) { return !survivors.contains(group); };
        return plan_failover({state, is_silent}, {1}, survivors);
    }

    directory::State state = test::planet();
    std::vector<GroupId> homes = state.branches_in(test::kDefault);
};

TEST_F(FailoverPlanTest, ALivingHomeHandsOverToARegionThatFollows) {
    EXPECT_EQ(plan({1, 2, 3}).at(0).to.value, 2U);
    test::apply(state, directory::PauseRegion{test::kDefault, {2}, true});
    const directory::FailOver planned{.cause = directory::FailoverCause::kPlanned,
                                      .homes = {{homes[0], 1}, {homes[1], 1}},
                                      .to = {3}};
    EXPECT_EQ(commands_for(state, plan({1, 2, 3})), std::vector{planned});
    EXPECT_EQ(plan({1, 2}).at(0).way, FailoverWay::kImpossible);
}

TEST_F(FailoverPlanTest, OnlyADeadHomeGoesToARegionThatIsDraining) {
    test::apply(state, directory::Drain{{2}});
    EXPECT_EQ(plan({1, 2, 3}).at(0).to.value, 3U);
    EXPECT_EQ(plan({1, 2}).at(0).way, FailoverWay::kImpossible);
    EXPECT_EQ(plan({2}).at(0).to.value, 2U);
}

TEST_F(FailoverPlanTest, AHomeThatABranchHearsIsNotDeposed) {
    EXPECT_EQ(plan({2, 3}, {}).at(0).way, FailoverWay::kUndecided);
    EXPECT_TRUE(commands_for(state, plan({2, 3}, {})).empty());
}

TEST_F(FailoverPlanTest, OnlyHomesWithoutAnAnsweringStandbyAreForced) {
    test::protect(state, homes[0]);
    EXPECT_EQ(plan({3}).at(0).homes.at(homes[0]), FailoverWay::kForced);
    for (const directory::FailOver& command : commands_for(state, plan({2, 3}))) {
        test::apply(state, command);
    }
    EXPECT_EQ(state.find(homes[0])->deposed, directory::Deposed::kLossless);
    EXPECT_EQ(state.find(homes[1])->deposed, directory::Deposed::kAtAnyCost);
    const std::string report = to_json(failover_infos(state)).line();
    EXPECT_TRUE(report.contains(R"("forced","from":"us-east","to":null,"state":"under way")"))
        << report;
}

TEST_F(FailoverPlanTest, ASuccessorThatHasNothingKeepsUntilNoTime) {
    test::apply(state, commands_for(state, plan({2})).at(0));
    test::apply(state, directory::MoveHome{.group = homes[0],
                                           .to = state.branches_in(test::kDefault, {2}).at(0),
                                           .epoch = state.find(homes[0])->epoch,
                                           .lossy = true});
    const std::string report = to_json(failover_infos(state)).line();
    EXPECT_TRUE(report.contains(R"("lossy":1,"cut":false,"unverified":false,"kept_until":null)"))
        << report;
}

void raise_feature_level(directory::State& state) {
    for (auto [node, member] : std::map(state.contents().members)) {
        member.info.feature_level = model::kFeatureLevel2;
        test::apply(state, directory::UpdateMember{
                               node, member.incarnation, member.info, {member.said.word + 1}});
    }
    test::apply(state, directory::SetFeatureLevel{model::kFeatureLevel2});
}

TEST_F(FailoverPlanTest, ReportsOfForgottenWritesShareARowAndMoveNothing) {
    raise_feature_level(state);
    for (const std::uint64_t from : {50U, 30U, 50U}) {
        const directory::Command report =
            directory::FailOver{.cause = directory::FailoverCause::kOldDisk,
                                .homes = {{homes[0], 0}},
                                .to = {2},
                                .at = {100},
                                .forgotten_from = {from},
                                .forgotten_until = {60}};
        EXPECT_EQ(feature_level_of(report), model::kFeatureLevel2);
        EXPECT_EQ(directory::decode_command(encode(report)).value(), report);
        test::apply(state, report);
    }
    EXPECT_EQ(failover_infos(state).size(), 1U);
    EXPECT_EQ(state.find(test::kDefault)->failovers.at(0).kept_until.word, 29U);
    EXPECT_EQ(state.find(homes[0])->deposed, directory::Deposed::kNo);
}

directory::FailOver loss_to_an_old_disk(GroupId home, Hlc at) {
    return {.cause = directory::FailoverCause::kOldDisk,
            .homes = {{home, 0}},
            .to = {1},
            .at = at,
            .forgotten_from = {50},
            .forgotten_until = at};
}

TEST_F(FailoverPlanTest, AHomeThatGoesOnWithItsOldDiskHasOneRowAndThatNamesALoss) {
    raise_feature_level(state);
    for (const bool knows_its_loss : {false, true}) {
        directory::State after = state;
        test::apply(after, directory::FailOver{.cause = directory::FailoverCause::kOldDisk,
                                               .homes = {{homes[0], 1}}});
        if (knows_its_loss) {
            test::apply(after, loss_to_an_old_disk(homes[0], {100}));
        }
        test::apply(after, directory::MoveHome{.group = homes[0], .to = homes[0], .epoch = 2});
        const std::vector<FailoverInfo> rows = failover_infos(after);
        ASSERT_EQ(rows.size(), 1U);
        EXPECT_GT(rows[0].lossy, 0U);
        EXPECT_EQ(rows[0].kept_until.has_value(), knows_its_loss);
    }
}

TEST_F(FailoverPlanTest, ASecondLossMovesItsRowBehindWhatCameBetween) {
    raise_feature_level(state);
    test::apply(state, loss_to_an_old_disk(homes[0], {100}));
    test::apply(state, directory::FailOver{.homes = {{homes[0], 1}}, .at = {200}});
    EXPECT_EQ(failover_infos(state).back().cause, "silence");
    test::apply(state, loss_to_an_old_disk(homes[0], {300}));
    ASSERT_EQ(failover_infos(state).size(), 2U);
    EXPECT_EQ(failover_infos(state).back().cause, "old disk");
}

TEST_F(FailoverPlanTest, AnOldDiskMayReviveWhatAFailoverHasLost) {
    raise_feature_level(state);
    test::apply(state, commands_for(state, plan({2})).at(0));
    test::apply(state, directory::MoveHome{.group = homes[0],
                                           .to = state.branches_in(test::kDefault, {2}).at(0),
                                           .epoch = state.find(homes[0])->epoch,
                                           .lossy = true,
                                           .kept_until = {40}});
    for (const std::uint64_t from : {42U, 41U}) {
        test::apply(state, directory::FailOver{.cause = directory::FailoverCause::kOldDisk,
                                               .homes = {{homes[0], 0}},
                                               .to = {2},
                                               .at = {100},
                                               .forgotten_from = {from}});
        EXPECT_EQ(failover_infos(state).at(0).revived_by.has_value(), from == 41);
    }
}

TEST_F(FailoverPlanTest, OnlyALossWithoutACutMayTearTransactions) {
    test::apply(state, commands_for(state, plan({2})).at(0));
    const auto may_be_torn = [this](directory::MoveHome move) {
        directory::State after = state;
        for (const GroupId home : homes) {
            move.group = home;
            move.to = *state.followers_of(home).begin();
            move.epoch = state.find(home)->epoch;
            test::apply(after, move);
        }
        return failover_infos(after).at(0).may_be_torn;
    };
    EXPECT_TRUE(may_be_torn({.lossy = true, .kept_until = {5}}));
    EXPECT_FALSE(may_be_torn({.lossy = true, .kept_until = {5}, .cuts = true}));
    EXPECT_FALSE(may_be_torn({}));
    EXPECT_TRUE(may_be_torn({.is_unverified = true}));
}

TEST_F(FailoverPlanTest, OneSilenceIsOneRowOfTheReport) {
    // Returns the rows if the second home is deposed 3 s after the first has moved.
    const auto rows = [this](std::uint64_t silent_ms) {
        directory::State after = state;
        Hlc now{1};
        for (const GroupId home : homes) {
            now = now.ahead_by(std::chrono::seconds(3));
            test::apply(after, directory::FailOver{
                                   .homes = {{home, 1}}, .at = now, .silent_ms = silent_ms});
            test::apply(
                after,
                directory::MoveHome{
                    .group = home, .to = *state.followers_of(home).begin(), .epoch = 2, .at = now});
        }
        return failover_infos(after);
    };
    ASSERT_EQ(rows(4000).size(), 1);
    const std::string row = to_json(rows(4000).front()).line();
    EXPECT_TRUE(row.contains(R"("took_ms":3000,"partitions":2,"settled":2)")) << row;
    EXPECT_EQ(rows(2000).size(), 2) << "the second home was heard after the first had moved";
}

TEST_F(FailoverPlanTest, ASilentVoterDoesNotCountForTheMajority) {
    const raft::Membership group = test::first_voters(state, 3);
    RegionReports reports{{{1}, {}}, {{2}, {}}};
    EXPECT_TRUE(to_json(plan_info({state, {}}, {1}, {}, reports, group))
                    .line()
                    .contains(R"(majority":false)"));
    reports[{3}] = {};
    EXPECT_TRUE(to_json(plan_info({state, {}}, {1}, {}, reports, group))
                    .line()
                    .contains(R"(majority":true)"));
}

}  // namespace
}  // namespace distkv::admin
