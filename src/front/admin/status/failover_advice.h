// What `cluster status` says when the silent nodes are, or were, the home of a keyspace. Pure.
#pragma once

#include <string>

#include "admin/status/cluster_status.h"

namespace distkv::admin {

// Says that a failover has happened, is about to, or waits for the operator; empty if none of
// these. The directory must have its majority.
std::string failover_advice(const ClusterStatus& status);

}  // namespace distkv::admin
