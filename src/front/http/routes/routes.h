// The routes that read and write the keys of a keyspace. The service must outlive them.
#pragma once

#include "http/route.h"
#include "service/service.h"

namespace distkv::http {

// One key as one resource: GET, PUT and DELETE of /v1/kv/{keyspace}/{key}. The body is the value.
std::vector<HttpRoute> kv_routes(service::Service& service);

// The keys of a keyspace, in pages.
HttpRoute keys_route(service::Service& service);

// GET /v1/feeds/{keyspace}: the changes of a keyspace, as pages of JSON or as server-sent events.
HttpRoute feeds_route(service::Service& service);

// /v1/copies: the calls of `distkv backup`, `restore`, `import` and `export` (service/copies.h).
std::vector<HttpRoute> copies_routes(service::Service& service);

}  // namespace distkv::http
