// The answers about the cluster, as this node sees it.
#pragma once

#include "admin/api/cluster.h"
#include "control/probes/probes.h"
#include "directory/state.h"

namespace distkv::admin {

ClusterInfo cluster_info(const directory::State& directory, const control::Probes& probes);

// Both lists are empty if the cluster is balanced.
RebalancePlan rebalance_plan(const directory::State& directory, const control::Probes& probes);

}  // namespace distkv::admin
