// Operators plan and run the failover of a region over HTTP, and read what has happened.
#pragma once

#include <vector>

#include "admin/routes/parts.h"
#include "admin/status/region_watch.h"

namespace distkv::node {

// The references must outlive the routes.
struct FailoverRouteParts {
    ClusterChange change;
    clock::DurableClock& clock;
    control::Failovers& failovers;
    RegionWatch& watch;
    const control::Probes& probes;
};
std::vector<gateway::HttpRoute> failover_routes(const FailoverRouteParts& parts);

}  // namespace distkv::node
