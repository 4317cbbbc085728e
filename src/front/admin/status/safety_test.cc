// Tests the states and RPOs that are derived from the directory and the nodes' reports.
#include "admin/status/safety.h"

#include "admin/small_planet_test.h"

namespace distkv::admin {
namespace {

class SafetyTest : public testing::Test {
protected:
    directory::State state = test::planet();
    std::vector<GroupId> homes = state.branches_in(test::kDefault);
    std::set<std::uint64_t> silent;  // Regions.
    Safety safety{
        state, [this](GroupId group) { return silent.contains(state.find(group)->region.value); }};
};

TEST_F(SafetyTest, TheWorstPartitionGivesTheState) {
    const auto now = [this] { return safety.state_of(test::kDefault); };
    const auto set = [this](directory::Acknowledge acknowledge) {
        test::apply(state, directory::set_policy(test::kDefault, *state.find(test::kDefault),
                                                 &directory::Policy::protection,
                                                 {.acknowledge = acknowledge}));
    };
    set(directory::Acknowledge::kAsync);
    EXPECT_EQ(now(), SafetyState::kAsync);
    set(directory::Acknowledge::kSemiSync);
    test::protect(state, homes[0]);
    EXPECT_EQ(now(), SafetyState::kCatchingUp);
    test::protect(state, homes[1]);
    EXPECT_EQ(now(), SafetyState::kProtected);
    silent = {2};
    EXPECT_EQ(now(), SafetyState::kCatchingUp);
    silent = {2, 3};
    EXPECT_EQ(now(), SafetyState::kDegraded);
    silent = {1};
    EXPECT_EQ(now(), SafetyState::kHomeSilent);
    test::apply(state, directory::FailOver{.homes = {{homes[0], 1}}});
    EXPECT_EQ(now(), SafetyState::kFailingOver);
    safety.directory_has_majority = false;
    EXPECT_EQ(now(), SafetyState::kNoMajority);
}

TEST_F(SafetyTest, TheRpoIsABoundOrUnknown) {
    constexpr Rpo kUnknown{std::nullopt, std::nullopt, true};
    RegionReports reports;
    reports[{1}].exposed[homes[0]] = {90, 3};
    EXPECT_EQ(safety.rpo_of(homes, reports), kUnknown);
    reports[{2}].branches[*state.followers_of(homes[1]).begin()] = {true, 500};
    reports[{3}].branches[*state.followers_of(homes[1]).rbegin()] = {false, 1};
    EXPECT_EQ(safety.rpo_of(homes, reports), (Rpo{500, std::nullopt, true}));
    reports[{1}].exposed[homes[1]] = {80, 4};
    EXPECT_EQ(safety.rpo_of(homes, reports), (Rpo{90, 7, true}));
    test::protect(state, homes[0]);
    test::protect(state, homes[1]);
    EXPECT_EQ(safety.rpo_of(homes, {}), Rpo{});
    silent = {2};
    EXPECT_EQ(safety.rpo_of(homes, {}), kUnknown);
}

TEST_F(SafetyTest, TheRpoSaysWhatItGrowsToIfTheHomeIsCutOff) {
    const auto told = [this](const RegionReports& reports) {
        return to_json(safety.rpo_of(homes, reports).info()).line();
    };
    RegionReports reports;
    reports[{1}].exposed = {{homes[0], {200'000, 10}}, {homes[1], {100'000, 5}}};
    EXPECT_EQ(told(reports),
              R"({"rpo_ms":200,"rpo_writes":15,"rpo_cut_off_ms":8200,"rpo_cut_off_writes":615})");
    test::protect(state, homes[0]);
    test::protect(state, homes[1]);
    EXPECT_EQ(told(reports), R"({"rpo_ms":0,"rpo_writes":0})");
}

TEST_F(SafetyTest, TheLastPartitionGivesTheCut) {
    RegionReports reports;
    reports[{1}].closed[homes[0]] = 90;
    EXPECT_EQ(safety.cut_of(test::kDefault, reports), Hlc{});
    reports[{2}].closed[homes[1]] = 80;
    EXPECT_EQ(safety.cut_of(test::kDefault, reports), Hlc{80});
    test::protect(state, homes[1]);
    EXPECT_EQ(safety.cut_of(test::kDefault, reports), time::kHlcMax);
}

TEST_F(SafetyTest, AHomeThatIsOnlyWantedIsNotShown) {
    test::apply(state,
                directory::SetRegions{
                    test::kDefault, state.find(test::kDefault)->policy_version, {{2}, {1}, {3}}});
    EXPECT_EQ(actual_home(state, test::kDefault).value, 1U);
}

}  // namespace
}  // namespace distkv::admin
