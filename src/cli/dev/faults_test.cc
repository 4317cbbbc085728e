#include "cli/dev/faults.h"

#include <gtest/gtest.h>

namespace distkv::cli {
namespace {

class Faults : public testing::Test {
protected:
    Result<void> inject(std::string_view fault) {
        return faults_.take(TRY(admin::from_json<Fault>(fault)), "asia-pac");
    }
    void take(std::string_view fault) {
        const auto taken = inject(fault);
        EXPECT_TRUE(taken.has_value()) << fault << ": " << taken.error().detail;
    }
    void refused(std::string_view fault, std::string_view why) {
        const std::string before = admin::to_json(faults_.current()).line();
        const auto taken = inject(fault);
        ASSERT_FALSE(taken.has_value()) << fault;
        EXPECT_TRUE(taken.error().detail.contains(why)) << taken.error().detail;
        EXPECT_EQ(admin::to_json(faults_.current()).line(), before);
    }
    // Returns the delay from one node of the plan to another.
    [[nodiscard]] std::optional<Duration> way(std::size_t from, std::size_t to) const {
        return faults_.ways_from(
            plan_, plan_.nodes[from])(*os::parse_endpoint(plan_.nodes[to].listen_peer));
    }

    DevPlan plan_ = plan_of(*settle({.nodes_per_region = 3, .wan = 0.5}), "/data");
    std::string switched_;
    Result<void> revival_;
    DevFaults faults_{
        plan_,
        {.kill = [this](std::string_view region) { switched_.append(" -").append(region); },
         .revive =
             [this](std::string_view region) {
                 switched_.append(" +").append(region);
                 return revival_;
             }}};
};

TEST_F(Faults, WithoutThemRegionsAreAsFarAsTheyAre) {
    EXPECT_EQ(way(0, 3), 0ms) << "a neighbour in us-east";
    EXPECT_EQ(way(0, 1), 20ms);
    EXPECT_EQ(way(0, 5), 36'250us);
    EXPECT_EQ(admin::to_json(faults_.current()).line(), R"({"faults":[]})");
    const DevPlan one_region = plan_of(*settle({.nodes = 3}), "/data");
    EXPECT_EQ(faults_.ways_from(one_region, one_region.nodes[0]), nullptr);
    EXPECT_EQ(faults_.clock_of(one_region.nodes[0]), nullptr);
}

TEST_F(Faults, LinksAreCutAndHealed) {
    take(R"({"fault":"cut","regions":["us-east-1","EU-WEST"]})");
    EXPECT_EQ(way(0, 4), std::nullopt);
    EXPECT_EQ(way(4, 0), std::nullopt);
    EXPECT_EQ(way(0, 3), 0ms);
    EXPECT_EQ(way(0, 2), 36'250us);
    EXPECT_EQ(admin::to_json(faults_.current()).line(),
              R"({"faults":[{"fault":"cut","regions":["us-east","eu-west"]}]})");
    take(R"({"fault":"cut","regions":["asia-pac"]})");
    EXPECT_EQ(way(1, 2), std::nullopt);
    EXPECT_EQ(way(2, 0), std::nullopt);
    take(R"({"fault":"heal","regions":["asia-pac","eu-west"]})");
    EXPECT_EQ(way(1, 2), 53ms);
    EXPECT_EQ(way(2, 0), std::nullopt);
    take(R"({"fault":"heal"})");
    EXPECT_EQ(admin::to_json(faults_.current()).line(), R"({"faults":[]})");
}

TEST_F(Faults, WaysGrowAndClocksRunAhead) {
    const auto clock = faults_.clock_of(plan_.nodes[1]);
    take(R"({"fault":"slow","regions":["eu-west","us-east"],"by":"300ms"})");
    take(R"({"fault":"skew","regions":["eu-west"],"by":"1m30s"})");
    EXPECT_EQ(way(0, 1), 170ms);
    EXPECT_EQ(clock(), 90s);
    EXPECT_EQ(admin::to_json(faults_.current()).line(),
              R"({"faults":[{"fault":"slow","regions":["us-east","eu-west"],"by":"300ms"},)"
              R"({"fault":"skew","regions":["eu-west"],"by":"90s"}]})");
    take(R"({"fault":"cut","regions":["eu-west","us-east"]})");
    take(R"({"fault":"slow","regions":["eu-west","us-east"],"by":"0ms"})");
    EXPECT_EQ(way(0, 1), std::nullopt) << "it is cut all the same";
    take(R"({"fault":"heal","regions":["eu-west"]})");
    EXPECT_EQ(way(0, 1), 20ms);
    EXPECT_EQ(clock(), 0s);
}

TEST_F(Faults, ClocksAreSetBack) {
    take(R"({"fault":"skew","regions":["eu-west"],"by":"-1m30s"})");
    EXPECT_EQ(faults_.clock_of(plan_.nodes[1])(), -90s);
    refused(R"({"fault":"skew","regions":["eu-west"],"by":"-25h"})", "is too long");
    refused(R"({"fault":"slow","regions":["eu-west","us-east"],"by":"-1s"})", "not a duration");
}

TEST_F(Faults, DisksAreHealedWithTheirRegion) {
    take(R"({"fault":"disk-full","regions":["eu-west"]})");
    take(R"({"fault":"disk-hang","regions":["tokyo"]})");
    take(R"({"fault":"heal","regions":["eu-west","tokyo"]})");
    EXPECT_EQ(faults_.current().faults.size(), 2U) << "that names only their link";
    take(R"({"fault":"heal","regions":["eu-west"]})");
    EXPECT_EQ(admin::to_json(faults_.current()).line(),
              R"({"faults":[{"fault":"disk-hang","regions":["asia-pac"]}]})");
}

TEST_F(Faults, RegionsDieOnceAndOneStays) {
    refused(R"({"fault":"kill","regions":["tokyo"]})", "cannot kill its own region");
    take(R"({"fault":"revive","regions":["us-east"]})");
    take(R"({"fault":"kill","regions":["us-east"]})");
    take(R"({"fault":"kill","regions":["eu-west"]})");
    take(R"({"fault":"kill","regions":["eu-west"]})");
    refused(R"({"fault":"kill","regions":["tokyo"]})", "asia-pac is the last living region");
    take(R"({"fault":"heal","regions":["us-east","eu-west"]})");
    EXPECT_EQ(switched_, " -us-east -eu-west");
    take(R"({"fault":"revive","regions":["eu-west"]})");
    EXPECT_EQ(admin::to_json(faults_.current()).line(),
              R"({"faults":[{"fault":"kill","regions":["us-east"]}]})");
    take(R"({"fault":"heal"})");
    EXPECT_EQ(switched_, " -us-east -eu-west +eu-west +us-east");
}

TEST_F(Faults, ARegionThatCannotStartStaysDead) {
    take(R"({"fault":"kill","regions":["us-east"]})");
    revival_ = fail(Errc::kRetry, "its port is taken");
    refused(R"({"fault":"revive","regions":["us-east"]})", "its port is taken");
}

TEST_F(Faults, WhatIsNoneIsRefusedAndChangesNothing) {
    take(R"({"fault":"cut","regions":["us-east","eu-west"]})");
    refused(R"({"fault":"burn"})",
            "there is no fault 'burn'; use cut, slow, skew, disk-full, disk-hang, kill, revive or "
            "heal");
    refused("[]", "must be a JSON object");
    refused(R"({"fault":"cut"})", "cut does not take 0 regions");
    refused(R"({"fault":"cut","regions":["frankfurt"]})", "there is no region 'frankfurt' here");
    refused(R"({"fault":"cut","regions":["us-east",7]})", "regions: must be a string");
    refused(R"({"fault":"cut","regions":["us-east","us-east-1"]})", "'us-east-1' is named twice");
    refused(R"({"fault":"slow","regions":["us-east","eu-west"]})", "by: '' is not a duration");
    refused(R"({"fault":"slow","regions":["us-east","eu-west"],"by":"1h"})", "use 0s to 10s");
    refused(R"({"fault":"skew","regions":["us-east"],"by":2})", "by: must be a string");
}

}  // namespace
}  // namespace distkv::cli
