// Answers the operations of api.h.
#pragma once

#include "admin/routes/routes.h"
#include "audit/api.h"
#include "audit/notary.h"

namespace distkv::audit {

// Also lets the service answer TRACE. The notary must outlive the routes.
std::vector<http::HttpRoute> routes(const admin::Parts& parts, Notary& notary);

// Gathers the writes of some keys, and orders them by their causes. The caller has
// checked the rights.
Task<Result<Trace>> trace(const admin::Parts& parts, Notary& notary, KeyspaceId keyspace,
                          TraceKeys request);

}  // namespace distkv::audit
