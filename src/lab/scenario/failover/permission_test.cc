// Homes that lose their permission while all nodes are up.
#include <gtest/gtest.h>

#include "scenario/nodes/three_nodes_test.h"

namespace distkv::scenario::test {
namespace {

TEST(Permission, AHomeThatWaitsForItSaysSo) {
    ThreeNodes planet(1, 45s, three_continents(), true);
    planet.keep_defaults();
    const auto expect_at = [&planet](Duration when, bool waits) {
        planet.at(when, [waits](ThreeNodes& its) {
            const node::Running& home = *its.running(1);
            const auto status = admin::gather_status(home.directory.state(), home.probes);
            EXPECT_EQ(status.nodes.at({1}).home_waits, waits);
        });
    };
    expect_at(19s, false);
    planet.at(20s, [](ThreeNodes& its) {
        its.cut({1}, {2});
        its.cut({1}, {3});
    });
    expect_at(26s, true);
    planet.at(27s, [](ThreeNodes& its) { its.planet().fabric().mend_everything(); });
    expect_at(44s, false);
    planet.run();
}

TEST(Permission, TheDirectoryMovesToALeaderThatReachesTheHome) {
    ThreeNodes planet(1, 50s, three_continents(), true);
    planet.keep_defaults();
    planet.set_regions_at(15s, 1, {"eu-west", "us-east", "asia-pac"});
    planet.at(25s, [](ThreeNodes& its) {
        EXPECT_NE(its.running(1)->directory.leads_in_term(), 0U);
        its.cut({1}, {2});
    });
    planet.run();
    EXPECT_NE(planet.running(3)->directory.leads_in_term(), 0U);
    planet.expect_writes(2, 10, 36s);
}

// Nodes 1 to 3 are the home. All other links stay up.
TEST(PermissionLong, ANodeThatCannotReachTheDirectorysLeaderHandsItsHomesOver) {
    ThreeNodes planet(1, 70s, regions_of(3), true);
    planet.keep_defaults();
    planet.at(45s, [](ThreeNodes& its) {
        const NodeId leader = its.running(1)->probes.leader_of(directory::kDirectoryGroup);
        const std::uint64_t victim = leader.value == 1 ? 2 : 1;
        EXPECT_GT(its.led_by(victim), 0U);
        its.cut({victim}, leader);
    });
    planet.run();
    EXPECT_LT(planet.expect_writes(3, 20, 58s), 1000);
}

}  // namespace
}  // namespace distkv::scenario::test
