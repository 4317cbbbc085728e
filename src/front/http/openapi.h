// The table of routes for programs, as OpenAPI 3.1 has it: https://spec.openapis.org/oas/v3.1.0
#pragma once

#include "http/route.h"

namespace distkv::http {

// A name without a schema gets the schema null. Tests look for that.
Bytes openapi(const std::vector<const HttpRoute*>& routes);

}  // namespace distkv::http
