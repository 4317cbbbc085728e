// Tests failovers while the disks of other regions than the home are full or hang. Node 1 in
// us-east is the home, node 2 in eu-west its standby, and node 3 is in asia-pac.
#include <gtest/gtest.h>

#include "scenario/nodes/three_nodes_test.h"

namespace distkv::scenario::test {
namespace {

constexpr Duration kTroubleAt = 25s;
constexpr const char* kAvailability = "/v1/bdbs/1/availability";
constexpr const char* kLeaveHome = "/v1/regions/us-east/failover";

// All times count from kTroubleAt.
class TroubledRegions : public ThreeNodes {
public:
    explicit TroubledRegions(Duration length)
        : ThreeNodes(1, kTroubleAt + length, three_continents(), true) {
        keep_defaults();
    }

    // The simulated disk has a quarter of this reserve free.
    void fall_below_half(Duration when, std::uint64_t node) {
        at(kTroubleAt + when, [node](ThreeNodes& its) {
            its.running(node)->room.set_reserve(std::uint64_t{4} << 40U);
        });
    }
    void to_node(Duration when, std::uint64_t node, std::function<void(sim::Node&)> what) {
        at(kTroubleAt + when, [=](ThreeNodes& its) { what(its.planet().node({node})); });
    }

    // Asks node 3. The answer is there after run().
    const admin::HttpCallResult& ask(Duration when, const char* method, const char* target) {
        return ask_at(kTroubleAt + when, 3, {.method = method, .target = target});
    }

    void expect_home(const char* region) {
        const directory::State& state = running(3)->directory.state();
        for (const GroupId home : state.branches_in({1})) {
            EXPECT_EQ(state.find(home)->region, *state.region_named(region)) << home.value;
            EXPECT_EQ(state.find(home)->deposed, directory::Deposed::kNo) << home.value;
        }
    }
};

void lose_power(sim::Node& node) {
    node.crash();
}

void hang_for_good(sim::Node& node) {
    node.disk().hang_for(1h);
}

// With a delay, the home is deposed in favour of a standby that is about to be full.
TEST(FullRegions, TheThirdTakesOverFromAFullHomeAndStandby) {
    for (const Duration delay : {0ms, 300ms}) {
        TroubledRegions planet(16s);
        planet.fall_below_half(0s, 1);
        planet.fall_below_half(delay, 2);
        planet.run();
        planet.expect_home("asia-pac");
        planet.expect_writes(3, 8, kTroubleAt + 12s);
    }
}

TEST(FullRegions, TheThirdTakesOverFromADeadHomeWithAFullStandby) {
    TroubledRegions planet(18s);
    planet.fall_below_half(0s, 2);
    planet.to_node(300ms, 1, lose_power);
    planet.run();
    planet.expect_home("asia-pac");
    planet.expect_writes(3, 8, kTroubleAt + 14s);
    const std::string verdict = planet.verdict_at(3).text;
    EXPECT_TRUE(verdict.contains("Node 2 has too little disk space")) << verdict;
}

TEST(FullRegions, ADirectoryThatCannotCommitIsReported) {
    TroubledRegions planet(10s);
    planet.to_node(0s, 2, [](sim::Node& node) { node.disk().set_full(true); });
    planet.to_node(0s, 1, lose_power);
    const auto& available = planet.ask(8s, "GET", kAvailability);
    std::string verdict;
    planet.at(kTroubleAt + 8s, [&](ThreeNodes&) { verdict = planet.verdict_at(3).text; });
    planet.run();
    EXPECT_EQ(available.status, 503);
    EXPECT_TRUE(available.body.contains("full disks")) << available.body;
    EXPECT_TRUE(verdict.starts_with("The disk of node 2 is full, so the cluster's metadata"))
        << verdict;
}

// Its copy of the directory cannot take the failover.
TEST(FullRegions, AHomeWithoutAFreeBlockSaysThatItIsLeftBehind) {
    TroubledRegions planet(20s);
    planet.to_node(0s, 1, [](sim::Node& node) { node.disk().set_full(true); });
    const auto ask = [&](const char* method, const char* target) -> const auto& {
        return planet.ask_at(kTroubleAt + 14s, 1, {.method = method, .target = target});
    };
    const auto& keyspaces = ask("GET", "/v1/keyspaces");
    const auto& cluster = ask("GET", "/v1/cluster");
    const auto& written = ask("PUT", "/v1/kv/default/k");
    const auto& read = ask("GET", "/v1/kv/default/k?level=strong");
    const auto& stale = ask("GET", "/v1/kv/default/k?level=eventual");
    planet.run();
    planet.expect_home("eu-west");
    EXPECT_TRUE(keyspaces.body.contains("out of date; ask another node")) << keyspaces.body;
    EXPECT_TRUE(cluster.body.contains("out of date")) << cluster.body;
    EXPECT_FALSE(cluster.body.contains("protected")) << cluster.body;
    EXPECT_EQ(written.status, 507) << written.body;
    EXPECT_TRUE(read.body.contains("use another node")) << read.body;
    EXPECT_EQ(stale.status, 404) << stale.body;
}

TEST(FullRegions, NoneIsTheTargetOfAFailover) {
    TroubledRegions planet(5s);
    planet.fall_below_half(0s, 2);
    planet.fall_below_half(0s, 3);
    planet.fall_below_half(1s, 1);
    const auto& refused = planet.ask(3s, "POST", kLeaveHome);
    planet.run();
    EXPECT_TRUE(refused.problem().contains("node 2 in eu-west is full")) << refused.body;
    planet.expect_home("us-east");
}

TEST(HangingTarget, APlannedFailoverIsRefusedWithTheReason) {
    TroubledRegions planet(9s);
    planet.to_node(0s, 2, hang_for_good);
    planet.fall_below_half(0s, 3);
    const auto& refused = planet.ask(6s, "POST", kLeaveHome);
    planet.run();
    EXPECT_TRUE(refused.problem().contains("the disk of node 2 in eu-west hangs")) << refused.body;
}

// The failover begins before the hang is noticed.
TEST(HangingTarget, TheHomeWritesOnAndTheReportSaysWhy) {
    TroubledRegions planet(18s);
    planet.to_node(0s, 2, hang_for_good);
    const auto& begun = planet.ask(1s, "POST", kLeaveHome);
    const auto& report = planet.ask(7s, "GET", "/v1/failovers");
    planet.at(kTroubleAt + 12s, [&planet](ThreeNodes&) {
        planet.expect_home("us-east");
        planet.expect_writes(3, 8, kTroubleAt + 9s);
    });
    const auto& again = planet.ask(12s, "POST", kLeaveHome);
    planet.run();
    EXPECT_EQ(begun.status, 200);
    EXPECT_TRUE(report.body.contains(R"("obstacle":"the disk of node 2 in eu-west hangs")"))
        << report.body;
    EXPECT_EQ(again.status, 200);
    planet.expect_home("asia-pac");
}

}  // namespace
}  // namespace distkv::scenario::test
