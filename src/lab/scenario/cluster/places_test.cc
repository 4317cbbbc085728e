// Shows that each checker of `--places` and `--global` can fail.
#include "scenario/places.h"

#include <gtest/gtest.h>

#include "scenario/cluster/run.h"
#include "scenario/swarm_test.h"

namespace distkv::scenario {
namespace {

#if DISTKV_MUTANTS
// The seed chooses one of three workloads (workloads/registry.cc). These seeds have calm weather.
ClusterReport with_places(std::uint64_t workload, std::uint64_t number) {
    return run_cluster({.seed = (9 * number) + (3 * workload),
                        .nodes = 3,
                        .regions = first_regions(3),
                        .branches = true,
                        .disasters = true,
                        .places = true});
}

TEST(PlantedBugsLong, OfPlacesAreFoundByTheSwarm) {
    const auto residents = [](std::uint64_t number) { return with_places(0, number); };
    expect_caught("calls_detour_anywhere", "has a pinned key", 20, residents);
    expect_caught("node_confirms_a_pin_uncleaned", "is outside the pin", 20, residents);
    expect_caught("child_opens_without_a_search", "was acknowledged, and is lost", 40,
                  [](std::uint64_t number) { return with_places(1, number); });
    expect_caught("partition_lets_join_a_lone_log", "a branch contradicts its home", 20,
                  [](std::uint64_t number) { return with_places(2, (2 * number) - 1); });
    expect_caught("directory_spans_one_by_one", "would not survive", 20, [](std::uint64_t seed) {
        return run_cluster({.seed = 3 * seed,
                            .nodes = 9,
                            .regions = first_regions(3),
                            .branches = true,
                            .disasters = true,
                            .global = true});
    });
}
#endif

}  // namespace
}  // namespace distkv::scenario
