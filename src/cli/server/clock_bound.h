// Where a node of this program gets the bound on its clock error from.
#pragma once

#include "node/assembly.h"
#include "node/settings/settings.h"

namespace distkv::cli {

// Asks the sources that `distkv clock` shows. The declared one is the setting clock.error_ms.
node::ReadClockBound bound_of_machine(const node::Settings& settings);

// For nodes that all read one machine's clock, which then serves as true time. A node's error is
// what a fault adds to it: `wall_ahead`, which may be null.
node::ReadClockBound bound_of_shared_clock(std::function<Duration()> wall_ahead);

}  // namespace distkv::cli
