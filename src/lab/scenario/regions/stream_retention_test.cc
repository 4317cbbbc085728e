// A home keeps its log for the branches that have not taken it yet.
#include <gtest/gtest.h>

#include "scenario/nodes/three_nodes_test.h"

namespace distkv::scenario::test {
namespace {

// Both branches are paused, so no receipt makes the home look at their needs again.
TEST(StreamRetention, ABranchThatIsRemovedLeavesTheLogToTheOthers) {
    ThreeNodes planet(1, 30s, three_continents(), true);
    planet.at(12s, [&](ThreeNodes& its) {
        its.spawn(1, ThreeNodes::pause(*its.running(1), "asia-pac"));
        its.spawn(1, ThreeNodes::pause(*its.running(1), "eu-west"));
    });
    planet.set_regions_at(14s, 1, {"us-east", "asia-pac"});
    planet.at(29s, [&](ThreeNodes& its) {
        const directory::State& state = its.running(1)->directory.state();
        for (const GroupId home : state.branches_in({1})) {
            ASSERT_EQ(state.followers_of(home).size(), 1U);
            const GroupId tokyo = *state.followers_of(home).begin();
            const std::uint64_t taken = its.running(3)->store.find(tokyo)->now().followed.index;
            const raft::Log& log = its.running(1)->host.find(home)->core.log();
            EXPECT_GT(log.last_index(), taken + 50) << "else this shows nothing";
            EXPECT_LE(log.cut().index, taken);
        }
    });
    planet.run();
}

}  // namespace
}  // namespace distkv::scenario::test
