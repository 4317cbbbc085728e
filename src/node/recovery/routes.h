// A node's side of `distkv cluster recover`. The bodies are those of recovery.h.
#pragma once

#include "node/assembly.h"

namespace distkv::node {

// `start_again`: see AssemblyOptions.
std::vector<http::HttpRoute> recovery_routes(Running& running, std::function<void()> start_again);

}  // namespace distkv::node
