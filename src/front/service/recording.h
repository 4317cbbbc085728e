// One request of a client with its steps, as a protocol hands it to Service::explain().
#pragma once

#include "model/explanation.h"
#include "wire/json.h"

namespace distkv::service {

using TraceId = std::array<std::uint64_t, 2>;

// The caller's trace, of which the request is a part (W3C Trace Context).
struct TraceParent {
    TraceId trace = {};
    std::uint64_t span = 0;
    bool is_sampled = false;

    bool operator==(const TraceParent&) const = default;
};
// Returns nullopt for a malformed header: the standard has such a header ignored.
std::optional<TraceParent> parse_traceparent(ByteView header);

enum class ClientCache : std::uint8_t { kNotKnown, kNone, kTracked };

struct Recording {
    MonoTime began;
    bool is_asked_for = false;  // The client waits for the waterfall.
    model::Explanation how = {};
    std::optional<std::string> error = {};  // What the client was told. It may name a key.
    ClientCache cache = ClientCache::kNotKnown;
    std::optional<TraceParent> parent = {};
};

// A waterfall, for programs and for people. Both are empty unless the client has asked for it.
struct Told {
    wire::Json json;
    std::vector<std::string> lines;
};

}  // namespace distkv::service
