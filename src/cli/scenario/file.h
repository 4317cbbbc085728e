// Reads a user's own scenario from TOML. docs/guide/scenarios.md describes the format.
#pragma once

#include "cli/scenario/api.h"
#include "play/scenarios.h"

namespace distkv::cli {

inline constexpr std::size_t kOwnPlacesMax = 12;

// Where a scenario is to play.
struct Venue {
    bool is_real = false;
    std::vector<std::string> regions = {};  // Those of real nodes, if they are known yet.
};

// Without a file, returns the built-in scenario of that name.
Result<play::Scenario> scenario_for(const StartScenario& wanted, const Venue& venue);

// Returns the planet that a file describes. The file needs no load for that.
Result<play::Layout> layout_in(const std::string& path);

}  // namespace distkv::cli
