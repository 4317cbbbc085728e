// HTTP routes for operators, at any node: where regions are, their lag, and pausing them.
#pragma once

#include <vector>

#include "gateway/http_route.h"
#include "admin/routes/parts.h"
#include "admin/status/region_watch.h"

namespace distkv::node {

// The arguments must outlive the routes.
std::vector<gateway::HttpRoute> region_routes(const ClusterChange& change, RegionWatch& watch,
                                              const control::Probes& probes);

}  // namespace distkv::node
