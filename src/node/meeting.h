// How members of a cluster find each other again after they have moved. They use HTTP, because an
// operator can give a node that knows no peer's address an HTTP endpoint (`join`). The request POST
// /v1/cluster/meet and its answer both say where nodes are. They do not need the directory, which
// may have no majority just then:
//
//     {"cluster":"81985529216486895","secret":"...","seats":[{"node":3,"replica":7,
//      "endpoint":"10.0.0.3:7400","said":"7182818284590452353"}]}
//     {"seats":[...]}
//
// `said` is when the node said so itself (time::Hlc).
#pragma once

#include <string>
#include <vector>

#include "control/directory_client.h"
#include "http/route.h"

namespace distkv::node {

struct Meeting {
    base::ClusterId cluster;
    std::string secret;                  // Both nodes must have the same.
    std::vector<std::string> endpoints;  // The nodes to ask; may be empty.
};

// `directory` must outlive the route.
http::HttpRoute meet_route(Meeting meeting, control::DirectoryClient& directory);

// Keeps asking the endpoints until this node has caught up with the directory.
world::Task<void> find_others(world::World& world, control::DirectoryClient& directory,
                              Meeting meeting);

}  // namespace distkv::node
