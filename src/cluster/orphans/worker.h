// What a node does about orphans without being asked. The leader of a branch lists the branch's
// orphans, and only then takes a copy. The leader of a list applies the keyspace's rule to it.
// A voter that has diverged from its group lists its orphans, and only then has itself replaced.
#pragma once

#include "orphans/parts.h"

namespace distkv::orphans {

// Returns only if a replica may have orphans that it cannot list. The node must then stop for that
// reason, so that its disk keeps them.
Task<Error> run_worker(Parts parts);

}  // namespace distkv::orphans
