// BCOUNTER: escrow counters (crdt/types/bounded_counter.h). Each is a hidden key. Otherwise a DEL
// could take one region's sales, and another's gift to it would count again.
#pragma once

#include "commands/workspace.h"

namespace distkv::commands {

// Takes the counter's next step for no client. Once it is at rest, it leaves Treasury::open.
base::Result<void> tend_counter(Workspace& keys, OpenKey& key);

}  // namespace distkv::commands
