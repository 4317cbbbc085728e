// `distkv scenario ...`: plays a scenario in the simulator, or follows one on `distkv dev`.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "cli/login.h"
#include "cli/options.h"

namespace distkv::cli {

struct ScenarioOptions {
    std::string name;
    std::optional<std::uint64_t> seed;
    bool dev = false;
    std::string at;
    LoginOptions login;
};
void add_scenario_verbs(Verb program);

}  // namespace distkv::cli
