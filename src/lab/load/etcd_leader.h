// Finds the leader among several etcds. A follower forwards its requests, which costs the cluster a
// fifth more CPU (docs/decisions/0016-load.md). So a load that is fair to etcd goes to the leader.
#pragma once

#include "world/task.h"
#include "world/world.h"

namespace distkv::load {

// Fails with kRetry if no endpoint says that it leads.
Task<Result<std::string>> find_etcd_leader(World& world, std::vector<std::string> endpoints);

}  // namespace distkv::load
