// GET /v1/orphans and POST /v1/orphans/resolve. Any node answers for the whole cluster.
#pragma once

#include <vector>

#include "gateway/http_route.h"
#include "orphans/parts.h"

namespace distkv::node {

std::vector<gateway::HttpRoute> orphan_routes(const orphans::Parts& parts);

}  // namespace distkv::node
