// Searches a keyspace for a prefix that a child is to get (decision 52).
#pragma once

#include "coordinator/coordinator.h"

namespace distkv::admin {

// Returns whether it has such a key, hidden ones and those of committed transactions included. If
// this node's directory has the child, every partition refuses the prefix before it is searched.
Task<Result<bool>> has_key_with(World& world, coordinator::Coordinator& coordinator,
                                KeyspaceId keyspace, Bytes prefix);

}  // namespace distkv::admin
