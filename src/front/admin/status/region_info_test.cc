// Tests the JSON about regions, which is built from the nodes' reports.
#include "admin/status/region_info.h"

#include <gtest/gtest.h>

#include "admin/small_planet_test.h"

namespace distkv::admin {
namespace {

using directory::State;
using test::apply;
using test::kDefault;
using test::planet;

RegionReports reports_of(const State& state) {
    RegionReports reports;
    reports[{1}].round_trips_us = {{{2}, 80'200}, {{3}, 5}};
    reports[{2}].round_trips_us = {{{1}, 80'100}};
    for (const std::uint64_t region : {2, 3}) {
        for (const GroupId branch : state.branches_in(kDefault, {region})) {
            reports[{region}].branches[branch] = {.is_whole = true, .age_us = branch.value * 1000};
            reports[{1}].behind[branch] = 3;
        }
    }
    return reports;
}

TEST(RegionInfo, TellsWhereRegionsAreAndHowFarApart) {
    const State state = planet();
    const std::string told = to_json(region_list(state, reports_of(state), [](NodeId node) {
                                 return node != NodeId{2};
                             })).line();
    EXPECT_TRUE(told.contains(
        R"({"name":"us-east","place":"Ashburn, Virginia","latitude":39.04,"longitude":-77.49,)"
        R"("aliases":["us-east-1","virginia","ashburn"],"nodes":1,"nodes_up":1,"healthy":true,)"
        R"("home_of":["default"]})"))
        << told;
    EXPECT_TRUE(told.contains(R"("nodes":1,"nodes_up":0,"healthy":false,"home_of":[]})")) << told;
    EXPECT_TRUE(told.contains(R"({"name":"mars","place":null,"latitude":null,)")) << told;
    EXPECT_TRUE(told.contains(R"({"from":"us-east","to":"eu-west","ms":80.1,"floor_ms":54.)"))
        << told;
    EXPECT_TRUE(told.contains(R"({"from":"us-east","to":"mars","ms":0.005,"floor_ms":null})"))
        << told;
    EXPECT_TRUE(told.contains(R"({"from":"eu-west","to":"mars","ms":null,"floor_ms":null}])"))
        << told;
}

TEST(RegionInfo, APlaceThatWasSaidCountsMore) {
    State state = planet();
    apply(state, directory::AddRegion{"mars", "50.1,8.7"});
    const std::string told = to_json(region_list(state, {}, [](NodeId) { return false; })).line();
    EXPECT_TRUE(told.contains(R"("mars","place":null,"latitude":50.1,"longitude":8.7,)")) << told;
}

std::string lag_in(const State& state, const RegionReports& reports, std::size_t region) {
    const KeyspaceLag keyspace = lag_list(state, reports).keyspaces.at(0);
    EXPECT_EQ(keyspace.home, "us-east");
    return to_json(keyspace.regions.at(region)).line();
}

TEST(RegionInfo, TellsHowFarEachRegionIsBehind) {
    const State state = planet();
    const GroupId worst = state.branches_in(kDefault, {2}).back();
    const std::string age = std::to_string(worst.value);
    EXPECT_EQ(lag_in(state, reports_of(state), 0),
              R"({"region":"eu-west","state":"following","age_ms":)" + age + R"(,"behind":6})");

    RegionReports copying = reports_of(state);
    copying[{2}].branches[worst] = {};
    EXPECT_EQ(lag_in(state, copying, 0),
              R"({"region":"eu-west","state":"copying","age_ms":null,"behind":6})");
    copying[{1}].behind.erase(worst);
    EXPECT_EQ(lag_in(state, copying, 0),
              R"({"region":"eu-west","state":"copying","age_ms":null,"behind":null})");
}

TEST(RegionInfo, ARegionThatIsNotHeardIsSilentAndNothingIsMadeUp) {
    const State state = planet();
    RegionReports no_branch = reports_of(state);
    no_branch.erase({3});
    EXPECT_EQ(lag_in(state, no_branch, 1),
              R"({"region":"mars","state":"silent","age_ms":null,"behind":6})");
    RegionReports no_home = reports_of(state);
    no_home.erase({1});
    EXPECT_TRUE(lag_in(state, no_home, 1).ends_with(R"("behind":null})"));
    EXPECT_EQ(lag_in(state, {}, 0),
              R"({"region":"eu-west","state":"silent","age_ms":null,"behind":null})");
}

TEST(RegionInfo, ANewBranchIsNotSilentBeforeItHasALeader) {
    State state = planet();
    RegionReports reports = reports_of(state);
    reports[{2}].branches.clear();
    EXPECT_TRUE(lag_in(state, reports, 0).contains("copying"));
    for (const GroupId group : state.branches_in(kDefault, {2})) {
        const directory::ReplicaId founder = state.find(group)->initial.front();
        apply(state, directory::ReportMembers{group, 1, 1, {{founder, directory::Role::kVoter}}});
    }
    EXPECT_TRUE(lag_in(state, reports, 0).contains("silent"));
}

TEST(RegionInfo, ARegionThatHasLostDataDoesNotCountAsFollowing) {
    const State state = planet();
    RegionReports reports = reports_of(state);
    reports[{2}].active[state.branches_in(kDefault, {2}).front()].is_outdated = true;
    EXPECT_EQ(decode_region_report(encode(reports[{2}])).value(), reports[{2}]);
    EXPECT_TRUE(lag_in(state, reports, 0).contains(R"("state":"outdated")"));
    EXPECT_TRUE(lag_in(state, reports, 1).contains("following"));
}

TEST(RegionInfo, WhatIsPausedSaysSoAndKeepsItsAge) {
    State state = planet();
    apply(state, directory::PauseRegion{kDefault, {2}, true});
    EXPECT_TRUE(lag_in(state, reports_of(state), 0)
                    .starts_with(R"({"region":"eu-west","state":"paused","age_ms":)"));
    EXPECT_TRUE(lag_in(state, reports_of(state), 1).contains("following"));
}

}  // namespace
}  // namespace distkv::admin
