// One key as one resource: GET, PUT and DELETE of /v1/kv/{keyspace}/{key}. The body is the value.
#pragma once

#include <vector>

#include "gateway/http_route.h"
#include "gateway/service.h"

namespace distkv::gateway {

// The service must outlive the routes.
std::vector<HttpRoute> kv_routes(Service& service);

}  // namespace distkv::gateway
