// BCOUNTER: escrow counters (crdt/types/bounded_counter.h). Each is a hidden key. Otherwise a DEL
// could take one region's sales, and another's gift to it would count again.
#pragma once

#include "commands/workspace.h"

namespace distkv::commands {

// Takes the counter's next step for no client. Once it is at rest, it leaves Treasury::open.
base::Result<void> tend_counter(Workspace& keys, OpenKey& key);

// For copies, and only in an active keyspace. The second grants what is missing.
base::Result<std::int64_t> units_in_counter(Workspace& keys, const OpenKey& key);
base::Result<void> fill_counter(Workspace& keys, OpenKey& key, std::int64_t units);

}  // namespace distkv::commands
