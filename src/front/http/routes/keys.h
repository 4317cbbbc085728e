// The keys of a keyspace over HTTP, in pages.
#pragma once

#include "gateway/http_route.h"
#include "gateway/service.h"

namespace distkv::gateway {

// The service must outlive the route.
HttpRoute keys_route(Service& service);

}  // namespace distkv::gateway
