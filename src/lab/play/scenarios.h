// Scenarios: stories of load and faults, told as a time line and judged by what clients saw. Each
// is written once, in a file of stories/, and plays on any Stage. See docs/guide/scenarios.md.
#pragma once

#include "geo/geography.h"
#include "play/stage.h"

namespace distkv::play {

class Director;

struct Region {
    std::string name;
    geo::Coordinates at;
};

// The planet that the simulator or `distkv dev` builds.
struct Layout {
    std::vector<Region> regions;
    std::uint64_t nodes_per_region = 1;
    // By the names of both ends. The other links follow from their distance.
    std::map<std::set<std::string>, Duration> round_trips = {};
};
// us-east, eu-west and asia-pac.
Layout three_regions(std::uint64_t nodes_per_region = 1);

struct Scenario {
    std::string name;
    std::string summary;  // Only a built-in one has it.
    // An error ends the story, and counts as a failed check.
    std::function<Task<Result<void>>(Director&)> story;
    Layout layout;  // For the simulator. Any other stage runs already.
};

std::vector<Scenario> scenarios();
Result<Scenario> find_scenario(const std::string& name);

// Heals the stage, drops the keyspaces that it owns from earlier runs, and plays. Returns whether
// all checks passed. The task may be cancelled; clean_up() must follow in any case.
Task<bool> perform(Stage& stage, const Scenario& scenario);
// Ends all faults. Then it drops the run's keyspaces on a shared stage, and elsewhere resumes their
// replication. It shows what fails, and returns false then. The times of its lines begin anew.
Task<bool> clean_up(Stage& stage);

// Performs it on a simulated planet of whole nodes. The same seed shows the same lines.
bool simulate(const Scenario& scenario, std::uint64_t seed, std::function<void(ScenarioLine)> show);

}  // namespace distkv::play
