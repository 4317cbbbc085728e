// What `distkv dev` prints while it runs: faults, regions that fall silent and return, failovers,
// and changes of the home or the protection of a keyspace.
#pragma once

#include "cli/dev/faults.h"
#include "cli/dev/plan.h"
#include "cli/output.h"
#include "os/node.h"

namespace distkv::cli {

// Prints a line for each change, until the process is asked to stop.
Result<void> tell_news(const DevPlan& plan, const DevFaults& faults, os::StopGroup& together,
                       const Output& output);

}  // namespace distkv::cli
