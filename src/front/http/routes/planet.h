// The simplest API: POST /write, GET /read/{key}, GET /stats. Keys of the default keyspace and
// values are text in JSON; answers say which region did what. http_kv.h has the rest.
#pragma once

#include <vector>

#include "gateway/http_route.h"
#include "gateway/regions.h"
#include "gateway/service.h"

namespace distkv::gateway {

// The arguments must outlive the routes.
std::vector<HttpRoute> planet_routes(Service& service, Regions& regions);

}  // namespace distkv::gateway
