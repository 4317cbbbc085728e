// Gathers the writes of some keys, and orders them by their causes.
#pragma once

#include "admin/routes/routes.h"
#include "audit/api.h"
#include "audit/notary.h"

namespace distkv::audit {

// The caller has checked the rights.
Task<Result<Trace>> trace(const admin::Parts& parts, Notary& notary, KeyspaceId keyspace,
                          TraceKeys request);

}  // namespace distkv::audit
