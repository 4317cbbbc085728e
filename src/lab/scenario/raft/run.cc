#include "scenario/raft/run.h"

#include "scenario/raft/cluster.h"

namespace distkv::scenario {

namespace {

// In some runs without other lasting damage, one link stays cut.
void cut_a_link_for_ever(sim::Planet& planet, base::Rng rng) {
    if (rng.below(4) != 0 || planet.stage().weather.trouble_every == Duration{}) {
        return;
    }
    const auto a = 1 + rng.below(planet.nodes().size());
    const auto b = 1 + rng.below(planet.nodes().size());
    const bool both_ways = rng.below(2) == 0;
    planet.stage().events.schedule(planet.heals_at() + 1ms, [&planet, a, b, both_ways] {
        if (a != b && planet.nemesis().broken_for_ever().empty()) {
            planet.fabric().cut({a}, {b});
            if (both_ways) {
                planet.fabric().cut({b}, {a});
            }
        }
    });
}

}  // namespace

sim::RunReport run_raft(const RaftRun& run) {
    RaftCluster cluster(run);
    sim::Planet planet({.seed = run.seed,
                        .sites = cluster.sites(),
                        .length = run.length,
                        .weather = run.weather,
                        .reactors_per_node = 1,
                        .clock_error_max = 50ms},
                       [&cluster](World& world) { return cluster.run_node(world); });
    cluster.settle_on(planet);
    cut_a_link_for_ever(planet, base::Rng(run.seed).fork("link"));
    planet.run([&cluster] {
        cluster.look();
        return !cluster.report().violations.empty();
    });
    cluster.finish();
    return planet.report(cluster.report());
}

}  // namespace distkv::scenario
