// One of three nodes has a wrong clock. All three must name it, and the skew guard must keep its
// stamps out.

#include <gtest/gtest.h>

#include "scenario/nodes/three_nodes_test.h"

namespace distkv::scenario::test {
namespace {

constexpr NodeId kWrongNode{3};

sim::Clock& wrong_clock(ThreeNodes& cluster) {
    return cluster.planet().node(kWrongNode).clock();
}

void jump_an_hour(ThreeNodes& cluster) {
    wrong_clock(cluster).jump(1h);
}

void freeze(ThreeNodes& cluster) {
    wrong_clock(cluster).freeze(cluster.planet().stage().now());
}

void correct(ThreeNodes& cluster) {
    wrong_clock(cluster).correct(cluster.planet().stage().now());
}

void expect_all_to_name(ThreeNodes& cluster, const std::set<NodeId>& off) {
    for (std::uint64_t node = 1; node <= kServers; ++node) {
        EXPECT_EQ(cluster.running(node)->probes.clocks().off(), off) << "node " << node;
    }
}

TEST(WrongClock, AllNodesNameItUntilItIsCorrectedAndNoWriteFails) {
    for (const auto fault : {jump_an_hour, freeze}) {
        ThreeNodes cluster(1, 20s);
        cluster.at(9s, [](ThreeNodes& its) { expect_all_to_name(its, {}); });
        cluster.at(10s, fault);
        cluster.at(12s, [](ThreeNodes& its) { expect_all_to_name(its, {kWrongNode}); });
        cluster.at(15s, correct);
        cluster.at(17s, [](ThreeNodes& its) { expect_all_to_name(its, {}); });
        cluster.run();
        cluster.expect_all_write(300, 10s, 19s);
    }
}

// A healthy node never stamps by a wall that the others call wrong. This one is forced to, after it
// has handed over its leaderships. Returns what its clients notice.
ThreeNodes::Noticed stamp_an_hour_ahead() {
    ThreeNodes cluster(1, 25s);
    cluster.at(10s, jump_an_hour);
    for (Duration when = 20s; when < 21s; when += 10ms) {
        cluster.at(when, [](ThreeNodes& its) {
            its.running(kWrongNode.value)->clock.go_by_wall(time::Standing::kAlone);
        });
    }
    cluster.at(24s, [](ThreeNodes& its) {
        const WallTime truth = sim::true_wall(its.planet().stage().now());
        EXPECT_GT(its.running(kWrongNode.value)->clock.last().physical(), truth + 59min);
        for (const std::uint64_t node : {1, 2}) {
            EXPECT_LT(its.running(node)->clock.last().physical(), truth + 1s) << "contaminated";
            EXPECT_EQ(its.noticed(node, 10s, 24s).failed, 0U);
        }
    });
    cluster.run();
    return cluster.noticed(kWrongNode.value, 22s, 24s);
}

TEST(WrongClock, ItsRequestsAreRefusedIfItStampsByIt) {
    const auto noticed = stamp_an_hour_ahead();
    EXPECT_EQ(noticed.failed, noticed.writes);
    EXPECT_TRUE(noticed.problem.contains("check the clock of node 3")) << noticed.problem;
}

#if DISTKV_MUTANTS
TEST(PlantedBugs, WithoutTheSkewGuardRequestsFromTheFutureAreTaken) {
    const base::PlantedBug bug("skew_guard_off");
    const auto noticed = stamp_an_hour_ahead();
    EXPECT_LT(noticed.failed, noticed.writes);
}
#endif

}  // namespace
}  // namespace distkv::scenario::test
