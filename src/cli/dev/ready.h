// When `distkv dev` is ready. Every node serves. On a planet, each region also serves the
// planet's own keyspaces, and the others would take over if the home of the default one died.
#pragma once

#include "cli/dev/plan.h"
#include "os/node.h"

namespace distkv::cli {

// Polls over HTTP, as any client would. If it takes minutes, the error says what is missing.
Result<void> wait_until_ready(const DevPlan& plan, os::StopGroup& together, bool is_new);

}  // namespace distkv::cli
