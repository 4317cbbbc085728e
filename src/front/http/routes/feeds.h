// GET /v1/feeds/{keyspace}: the changes of a keyspace, as pages of JSON or as server-sent events.
#pragma once

#include "http/route.h"
#include "service/service.h"

namespace distkv::http {

HttpRoute feeds_route(service::Service& service);

}  // namespace distkv::http
