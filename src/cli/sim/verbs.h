// The scenarios of the simulated planet, on the command line.
#pragma once

#include "cli/options.h"

namespace distkv::cli {

void add_sim_verbs(Verb program);

}  // namespace distkv::cli
