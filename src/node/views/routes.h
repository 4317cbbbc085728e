// Answers the operations of admin/api/views.h.
#pragma once

#include <vector>

#include "node/assembly.h"

namespace distkv::node {

std::vector<http::HttpRoute> view_routes(Running& node);

}  // namespace distkv::node
