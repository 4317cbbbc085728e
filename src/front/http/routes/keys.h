// The keys of a keyspace over HTTP, in pages.
#pragma once

#include "http/route.h"
#include "service/service.h"

namespace distkv::http {

// The service must outlive the route.
HttpRoute keys_route(service::Service& service);

}  // namespace distkv::http
