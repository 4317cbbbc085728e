// The simplest API: POST /write, GET /read/{key}, GET /stats. Keys of the default keyspace and
// values are text in JSON; answers say which region did what. kv.cc has the rest.
#pragma once

#include "http/route.h"
#include "service/cluster.h"
#include "service/service.h"

namespace distkv::http {

// The arguments must outlive the routes.
std::vector<HttpRoute> planet_routes(service::Service& service, service::Regions& regions);

}  // namespace distkv::http
