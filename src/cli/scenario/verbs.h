// `distkv scenario ...`: plays a scenario in the simulator or against a real cluster, or follows
// one on `distkv dev`.
#pragma once

#include "cli/login.h"
#include "cli/options.h"

namespace distkv::cli {

struct ScenarioOptions {
    std::string name;
    std::optional<std::uint64_t> seed;
    bool dev = false;
    bool cluster = false;
    std::string faults;  // The script. Empty: none.
    bool yes = false;
    std::string at;
    LoginOptions login;
};
void add_scenario_verbs(Verb program);

}  // namespace distkv::cli
