// /v1/copies: the calls of `distkv backup`, `restore`, `import` and `export` (service/copies.h).
#pragma once

#include "http/route.h"
#include "service/service.h"

namespace distkv::http {

std::vector<HttpRoute> copies_routes(service::Service& service);

}  // namespace distkv::http
