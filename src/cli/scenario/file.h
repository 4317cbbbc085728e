// Reads a user's own scenario from TOML. docs/guide/scenarios.md describes the format.
#pragma once

#include <string>

#include "play/scenarios.h"

namespace distkv::cli {

base::Result<play::Scenario> read_scenario_file(const std::string& path);

}  // namespace distkv::cli
