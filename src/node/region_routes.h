// HTTP routes for operators, at any node: where regions are, their lag, and pausing them.
#pragma once

#include <vector>

#include "http/route.h"
#include "node/cluster_change.h"
#include "node/region_watch.h"

namespace distkv::node {

// The arguments must outlive the routes.
std::vector<http::HttpRoute> region_routes(const ClusterChange& change, RegionWatch& watch,
                                           const control::Probes& probes);

}  // namespace distkv::node
