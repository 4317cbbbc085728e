// The policy for messages faster than light. The home is on node 1, and node 3 is in Tokyo.
#include <gtest/gtest.h>

#include "scenario/nodes/three_nodes_test.h"

namespace distkv::scenario::test {
namespace {

// Sets one clock wrong from the 30th second to the 45th, and looks at the cluster in between.
void run_with_wrong_clock(ThreeNodes& cluster, bool refuses, NodeId node, Duration ahead,
                          std::function<void(ThreeNodes&)> look) {
    cluster.configure = [refuses](node::AssemblyOptions& options) {
        options.refuses_faster_than_light = refuses;
    };
    cluster.at(30s, [=](ThreeNodes& its) { its.planet().node(node).clock().jump(ahead); });
    cluster.at(44s, std::move(look));
    cluster.at(45s, [=](ThreeNodes& its) {
        its.planet().node(node).clock().correct(its.planet().stage().now());
    });
    cluster.run();
}

TEST(FasterThanLight, IsOnlyCountedByDefault) {
    ThreeNodes cluster(1, 46s, regions_of(1), true);
    run_with_wrong_clock(cluster, false, {3}, 5s, [](ThreeNodes& its) {
        EXPECT_GT(its.running(1)->probes.light().counts().at({3}).proven, 0U);
        EXPECT_FALSE(its.verdict_at(2).text.contains("refused"));
    });
    cluster.expect_all_write(10, 30s, 44s);
}

TEST(FasterThanLight, ThePolicyRefusesTheSendersWritesUntilItsClockIsRepaired) {
    ThreeNodes cluster(1, 60s, regions_of(1), true);
    run_with_wrong_clock(cluster, true, {3}, 5s, [](ThreeNodes& its) {
        EXPECT_GT(its.running(1)->probes.light().refusals(), 0U);
        EXPECT_TRUE(its.verdict_at(2).text.contains("its writes are refused"));
    });
    // Its node retries each write, and the repair comes before the timeout.
    const ThreeNodes::Noticed refused = cluster.noticed(3, 34s, 44s);
    EXPECT_LE(refused.writes, 2U);
    EXPECT_GT(refused.longest, 10s);
    cluster.expect_all_write(10, 30s, 58s, 3);
    cluster.expect_writes(3, 10, 52s, 58s);
}

TEST(FasterThanLight, AHomeWhoseOwnClockLagsRefusesNoNode) {
    ThreeNodes cluster(1, 46s, regions_of(1), true);
    run_with_wrong_clock(cluster, true, {1}, -5s, [](ThreeNodes& its) {
        EXPECT_GT(its.running(1)->probes.light().counts().at({3}).proven, 0U);
        EXPECT_EQ(its.running(1)->probes.light().refusals(), 0U);
    });
    cluster.expect_all_write(10, 35s, 44s);
}

}  // namespace
}  // namespace distkv::scenario::test
