// Answers the operations of admin/api/views.h.
#pragma once

#include "admin/status/region_watch.h"
#include "node/assembly.h"

namespace distkv::node {

std::vector<http::HttpRoute> view_routes(Running& node, admin::RegionWatch& watch);

}  // namespace distkv::node
