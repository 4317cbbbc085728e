// Operators plan and run the failover of a region over HTTP, and read what has happened.
#pragma once

#include <vector>

#include "node/cluster_change.h"
#include "node/region_watch.h"

namespace distkv::node {

// The references must outlive the routes.
struct FailoverRouteParts {
    ClusterChange change;
    clock::DurableClock& clock;
    control::Failovers& failovers;
    RegionWatch& watch;
    const control::Probes& probes;
};
std::vector<http::HttpRoute> failover_routes(const FailoverRouteParts& parts);

}  // namespace distkv::node
