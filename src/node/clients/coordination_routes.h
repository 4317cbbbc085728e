// Serves the calls of coordination_calls.h. Each runs its command as POST /v1/commands would.
#pragma once

#include "http/route.h"
#include "resp/server.h"

namespace distkv::node {

// The service must outlive the routes.
std::vector<http::HttpRoute> coordination_routes(resp::RespService& service);

}  // namespace distkv::node
