// Parses the query of a key's URL. Unknown parameters are refused: with a misspelt "ttl" a value
// would stay for ever.
#pragma once

#include <cstdint>
#include <optional>

#include "base/result.h"
#include "model/op.h"
#include "service/consistency.h"
#include "wire/http/http_target.h"

namespace distkv::http {

// For a PUT: ?ttl=1.5 (seconds) or ?ttl_ms=1500. Without either, the key does not expire.
base::Result<model::Lifetime> http_ttl(const wire::HttpTarget& target);

// For a GET: how recent the answer must be (consistency.h); ?as_of=MOMENT (time/moment_text.h).
// ?history=true asks for the versions of the key, up to `as_of`, at most `limit`.
struct HttpView {
    service::Consistency consistency;
    std::optional<time::Hlc> as_of;
    std::uint64_t versions_max = 0;  // 0: the value alone.
    bool certificate = false;        // ?certificate=true: the answer says how recent it is.
};
base::Result<HttpView> http_view(const wire::HttpTarget& target, time::WallTime now);

// For other methods: refuses any parameter.
base::Result<void> http_no_query(const wire::HttpTarget& target);

}  // namespace distkv::http
