// HTTP routes for operators, at any node: they show the cluster and manage its nodes.
#pragma once

#include <vector>

#include "control/probes/probes.h"
#include "http/route.h"
#include "node/cluster_change.h"

namespace distkv::node {

// The arguments must outlive the routes.
std::vector<http::HttpRoute> cluster_routes(const ClusterChange& change,
                                            control::DirectoryClient& directory,
                                            const control::Probes& probes);

}  // namespace distkv::node
