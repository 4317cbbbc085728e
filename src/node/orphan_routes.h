// GET /v1/orphans and POST /v1/orphans/resolve. Any node answers for the whole cluster.
#pragma once

#include <vector>

#include "http/route.h"
#include "orphans/parts.h"

namespace distkv::node {

std::vector<http::HttpRoute> orphan_routes(const orphans::Parts& parts);

}  // namespace distkv::node
