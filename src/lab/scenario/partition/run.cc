#include "scenario/partition/run.h"

#include "scenario/partition/cluster.h"
#include "scenario/places.h"
#include "scenario/spared_disks.h"

namespace distkv::scenario {

using namespace std::chrono_literals;

sim::RunReport run_partitions(const PartitionRun& run) {
    PartitionCluster cluster(run);
    sim::Planet planet({.seed = run.seed,
                        .sites = sites_in({}, run.nodes),
                        .length = run.length,
                        .weather = weather_that_spares_disks(run.seed, run.length),
                        .reactors_per_node = 1,
                        .clock_error_max = 50ms},
                       [&cluster](world::World& world) { return cluster.run_node(world); });
    cluster.settle_on(planet);
    planet.run([&cluster] { return !cluster.report().violations.empty(); });
    cluster.finish();
    return planet.report(cluster.report());
}

}  // namespace distkv::scenario
