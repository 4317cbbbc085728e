// One key as one resource: GET, PUT and DELETE of /v1/kv/{keyspace}/{key}. The body is the value.
#pragma once

#include <vector>

#include "http/route.h"
#include "service/service.h"

namespace distkv::http {

// The service must outlive the routes.
std::vector<HttpRoute> kv_routes(service::Service& service);

}  // namespace distkv::http
