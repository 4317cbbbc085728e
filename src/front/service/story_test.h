// Tells a story on one simulated node, about a fixture that is made from that node's world.
#pragma once

#include <gtest/gtest.h>

#include "memory_cluster/memory_cluster.h"
#include "sim/one_node.h"

namespace distkv::service::test {

using memory_cluster::MemoryCluster;

template <class Fixture>
void tell(Task<void> (*story)(Fixture&)) {
    EXPECT_TRUE(sim::run_on_one_node([story](World& world) -> Task<void> {
        Fixture fixture(world);
        co_await story(fixture);
    }));
}

}  // namespace distkv::service::test
