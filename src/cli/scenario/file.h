// Reads a user's own scenario from TOML. docs/guide/scenarios.md describes the format.
#pragma once

#include <cstdint>
#include <string>

#include "cli/scenario/api.h"
#include "play/scenarios.h"

namespace distkv::cli {

// On the planet of `distkv dev` a file must name its regions, and keyspaces like "scenario-...".
enum class Plays : std::uint8_t { kInSimulator, kOnDev };

// Without a file, returns the built-in scenario of that name.
Result<play::Scenario> scenario_for(const StartScenario& wanted, Plays where);

}  // namespace distkv::cli
