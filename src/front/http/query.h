// Parses the query of a key's URL. The table of routes has refused unknown and repeated parameters.
#pragma once

#include "model/op.h"
#include "service/consistency.h"
#include "wire/http/http_target.h"

namespace distkv::http {

// For a PUT: ?ttl=1.5 (seconds) or ?ttl_ms=1500. Without either, the key does not expire.
Result<model::Lifetime> http_ttl(const wire::HttpTarget& target);

// For a GET: how recent the answer must be (consistency.h); ?as_of=MOMENT (time/text.h).
// ?history=true asks for the versions of the key, up to `as_of`, at most `limit`.
struct HttpView {
    service::Consistency consistency;
    std::optional<Hlc> as_of;
    std::uint64_t versions_max = 0;  // 0: the value alone.
    bool certificate = false;        // ?certificate=true: the answer says how recent it is.
};
Result<HttpView> http_view(const wire::HttpTarget& target, WallTime now);

// Returns what ?level=, ?max_staleness=, ?on_lag= and ?write_level= say.
Result<service::Consistency> http_consistency(const wire::HttpTarget& target);

// Returns whether the parameter is "true". It may also be "false", or missing.
Result<bool> http_flag(const wire::HttpTarget& target, ByteView name);

// Returns nullopt if the parameter is missing.
struct HttpRange {
    std::uint64_t min = 0;
    std::uint64_t max = UINT64_MAX;
};
Result<std::optional<std::uint64_t>> http_number(const wire::HttpTarget& target, ByteView name,
                                                 HttpRange range);

}  // namespace distkv::http
