#include "scenario/partition/run.h"

#include "scenario/partition/cluster.h"
#include "scenario/spared_disks.h"

namespace distkv::scenario {

using namespace std::chrono_literals;

PartitionReport run_partitions(const PartitionRun& run) {
    PartitionCluster cluster(run);
    sim::Planet planet({.seed = run.seed,
                        .sites = cluster.sites(),
                        .length = run.length,
                        .weather = weather_that_spares_disks(run.seed, run.length),
                        .reactors_per_node = 1,
                        .clock_error_max = 50ms},
                       [&cluster](world::World& world) { return cluster.run_node(world); });
    cluster.settle_on(planet);
    planet.run([&cluster] { return !cluster.violations().empty(); });
    cluster.finish();
    PartitionReport report;
    static_cast<sim::RunReport&>(report) = planet.report();
    report.operations = cluster.operations();
    report.violations = cluster.violations();
    report.counts = cluster.counts();
    report.figures = {{"acknowledged", report.counts.acknowledged},
                      {"sent again", report.counts.retried},
                      {"operations judged", report.counts.operations_judged},
                      {"keys undecided", report.counts.undecided},
                      {"states compared", report.counts.states_compared}};
    return report;
}

}  // namespace distkv::scenario
