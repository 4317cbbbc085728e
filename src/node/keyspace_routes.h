// HTTP routes for operators, at any node: they list, create and change keyspaces.
#pragma once

#include <vector>

#include "control/probes/probes.h"
#include "coordinator/coordinator.h"
#include "http/route.h"
#include "node/cluster_change.h"
#include "node/region_watch.h"

namespace distkv::node {

// The references must outlive the routes.
struct KeyspaceRouteParts {
    world::World& world;
    clock::DurableClock& clock;
    control::DirectoryClient& directory;
    const control::Probes& probes;
    coordinator::Coordinator& coordinator;
    RegionWatch& watch;
};
std::vector<http::HttpRoute> keyspace_routes(const ClusterChange& change,
                                             const KeyspaceRouteParts& parts);

}  // namespace distkv::node
