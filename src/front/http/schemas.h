// The JSON Schemas that routes refer to by name: parameters, headers and bodies.
#pragma once

#include "wire/json.h"

namespace distkv::http {

// Returns an object of schemas by name. A body is JSON unless it has a `contentMediaType`.
wire::Json shared_schemas();

}  // namespace distkv::http
