#include "scenario/cluster/run.h"

#include "scenario/cluster_planet.h"
#include "scenario/spared_disks.h"

namespace distkv::scenario {

using namespace std::chrono_literals;

ClusterReport run_cluster(const ClusterRun& run) {
    ClusterPlanet machines(run);
    const bool calm = is_calm_run(run);
    sim::Planet planet(
        {.seed = run.seed,
         .sites = machines.sites(),
         .length = run.length,
         .heal_percent = 50,
         .weather = calm ? sim::Weather::calm() : weather_that_spares_disks(run.seed, run.length),
         .reactors_per_node = 1,
         .clock_error_max = 50ms,
         .good_clocks = machines.good_clocks(),
         .calm_for = run.disasters ? run.length / 6 : 0ns},
        [&machines](world::World& world) { return machines.run_machine(world); });
    planet.stage().diary = run.story;
    planet.stage().peers_are_strangers = true;
    machines.settle_on(planet);
    if (run.plan) {
        run.plan(planet);
    }
    planet.run([&machines] {
        machines.look();
        return !machines.violations().empty();
    });
    if (machines.violations().empty()) {
        machines.finish();
    }
    ClusterReport report;
    static_cast<sim::RunReport&>(report) = planet.report();
    report.operations = machines.operations();
    report.violations = machines.violations();
    report.counts = machines.counts();
    report.unfinished = machines.unfinished();
    report.all_healed = planet.nemesis().broken_for_ever().empty();
    const ClusterCounts& counts = report.counts;
    report.figures = {{"acknowledged", counts.acknowledged},
                      {"after the healing", counts.after_healing},
                      {"operations judged", counts.operations_judged},
                      {"keys undecided", counts.undecided},
                      {"states compared", counts.states_compared},
                      {"replicas created", counts.replicas_created},
                      {"replicas destroyed", counts.replicas_destroyed},
                      {"nodes drained", counts.drained},
                      {"nodes buried", counts.buried},
                      {"bits flipped", counts.bits_flipped},
                      {"replicas spoiled", counts.spoiled},
                      {"replicas replaced", counts.replaced},
                      {"branches compared", counts.branches_compared},
                      {"ages judged", counts.ages_judged},
                      {"levels judged", counts.levels_judged},
                      {"sooner than light", counts.sooner_than_light}};
    report.figures.insert(counts.applications.begin(), counts.applications.end());
    if (run.disasters) {
        report.figures.insert({{"disasters", counts.disasters},
                               {"failovers", counts.failovers},
                               {"lossy failovers", counts.lossy_failovers},
                               {"losses told", counts.losses_told},
                               {"cuts", counts.cuts},
                               {"orphans listed", counts.orphans},
                               {"disks hung", counts.hung_disks},
                               {"disks restored", counts.old_disks},
                               {"homes found outdated", counts.outdated_homes},
                               {"writes read back", counts.writes_read_back},
                               {"writes lost", counts.writes_lost}});
    }
    return report;
}

}  // namespace distkv::scenario
