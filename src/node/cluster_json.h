// The cluster as JSON: GET /v1/cluster, GET /v1/cluster/plan.
#pragma once

#include "control/probes/probes.h"
#include "directory/state.h"
#include "wire/json.h"

namespace distkv::node {

// {"healthy":true,"verdict":"...",
//  "cluster":{...},"nodes":[...],"keyspaces":[...],"hot":[...],"changes":[...],"changes_in_all":0}
wire::Json cluster_json(const directory::State& directory, const control::Probes& probes);

// What would be moved, and why: {"replicas":[...],"leaders":[...]}. Empty lists: all is balanced.
wire::Json plan_json(const directory::State& directory, const control::Probes& probes);

}  // namespace distkv::node
