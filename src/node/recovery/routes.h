// A node's side of `distkv cluster recover`. The bodies are those of recovery.h, without the hash
// of the cluster's secret: each node keeps its own.
#pragma once

#include "node/assembly.h"

namespace distkv::node {

// `start_again`: see AssemblyOptions.
std::vector<http::HttpRoute> recovery_routes(Running& running, std::function<void()> start_again);

}  // namespace distkv::node
