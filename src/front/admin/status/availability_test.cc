#include "admin/status/availability.h"

#include "admin/small_planet_test.h"

namespace distkv::admin {
namespace {

// Node n is in region n, and the home in the first.
class Availability : public testing::Test {
protected:
    void apply(const directory::Command& command) { test::apply(state_, command); }

    // Returns what the third region says when these regions report these ages, in ms.
    [[nodiscard]] std::string lag(
        const std::map<std::uint64_t, std::optional<std::uint64_t>>& ages) const {
        RegionReports reports;
        for (const auto& [region, age] : ages) {
            for (const GroupId group : state_.branches_in(test::kDefault, {region})) {
                reports[{region}].branches[group] = {
                    .is_whole = true, .age_us = age.transform([](auto ms) { return ms * 1000; })};
            }
        }
        return text(check_lag(state_, group_, {test::kDefault, {3}}, reports, 100ms));
    }
    [[nodiscard]] std::string majorities(directory::RegionId region,
                                         const std::set<std::uint64_t>& up) const {
        return text(check_majorities(state_, group_, {test::kDefault, region},
                                     [&](NodeId node) { return up.contains(node.value); }));
    }

private:
    static std::string text(const Result<void>& said) { return said ? "yes" : said.error().detail; }

    directory::State state_ = test::planet();
    raft::Membership group_ = test::first_voters(state_, 3);
};

TEST_F(Availability, ToleratesLagUpToTheLimit) {
    EXPECT_EQ(lag({{1, {}}, {2, 900}, {3, 100}}), "yes");
    EXPECT_EQ(lag({{1, {}}, {2, 900}, {3, 101}}),
              "this region is up to 101 ms behind, and 100 ms are tolerated");
    EXPECT_TRUE(lag({{1, {}}, {3, {}}}).contains("not known"));
}

TEST_F(Availability, OutlastsTheHome) {
    EXPECT_EQ(majorities({3}, {2, 3}), "yes");
    EXPECT_EQ(lag({{2, 6000}, {3, 6050}}), "yes");
    EXPECT_TRUE(lag({{2, 6000}, {3, 9000}}).contains("3000 ms behind"));
    EXPECT_TRUE(majorities({4}, {2, 3}).contains("of partition")) << "a region without a copy";
}

TEST_F(Availability, CountsOnlyThoseThatReallyVote) {
    apply(directory::Join{
        .incarnation = {.bytes = {4}}, .region = "mars", .info = test::info_of(4), .said = {1}});
    apply(directory::StartServing{{4}});
    apply(directory::SetDirectoryVoters{{{1}, {2}, {3}, {4}}});
    constexpr GroupId kOnMars{6};
    apply(directory::ReportMembers{kOnMars, 0, 1, {{{8}, directory::Role::kVoter}}});
    apply(
        directory::PlaceReplica{.group = kOnMars, .expected_change = 1, .add = {4}, .remove = {8}});
    EXPECT_EQ(majorities({3}, {2, 3}), "yes") << "node 4 has died before it could vote";
}

TEST_F(Availability, EndsInARegionThatIsCutOff) {
    EXPECT_TRUE(majorities({3}, {3}).contains("of the metadata group"));
    EXPECT_TRUE(lag({{3, 6050}}).contains("6050 ms behind"));
}

}  // namespace
}  // namespace distkv::admin
