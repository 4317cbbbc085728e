// Answers the operations of api.h.
#pragma once

#include "admin/routes/routes.h"
#include "audit/notary.h"

namespace distkv::audit {

// Also lets the service answer TRACE. The notary must outlive the routes.
std::vector<http::HttpRoute> routes(const admin::Parts& parts, Notary& notary);

}  // namespace distkv::audit
