// What travels with a request, from the client through every layer to the replica that answers it.
// Layers read what is theirs and pass the rest on.
#pragma once

#include <cstdint>
#include <optional>

#include "base/bytes.h"
#include "model/explanation.h"
#include "model/level.h"
#include "model/origin.h"
#include "time/budget.h"
#include "time/hlc.h"

namespace distkv::model {

// Who asks, for people: it stands beside what it wrote.
struct Client {
    base::Bytes name;  // As it calls itself, else its address; at most kClientNameBytesMax.
    RegionId region;   // Where it is; 0: not known.

    bool operator==(const Client&) const = default;
};
inline constexpr std::size_t kClientNameBytesMax = 64;

struct Context {
    KeyspaceId keyspace;  // At least 1.
    Level level = Level::kStrong;
    std::uint64_t age_max_ms = 0;    // Of kBounded.
    time::Hlc seen;                  // Of kSession.
    std::optional<time::Hlc> as_of;  // A read of the past: what there was at that moment.
    Client client;
    WriteLevel write_level = WriteLevel::kKeyspace;

    // Not encoded: the node that the client has asked sees to it.
    OnLag on_lag = OnLag::kRedirect;

    // Until when somebody waits for the answer. Not encoded: each call between nodes says how much
    // time is left, because their clocks differ.
    time::Budget budget;

    // Where layers add what they did; null: nobody wants to know. Encoded is only whether somebody
    // does. It stands until the request is answered.
    Explanation* explanation = nullptr;

    // Where it is written what the answer is worth; null: nobody wants to know. Not encoded. It
    // stands until the request is answered.
    Certificate* certificate = nullptr;

    bool operator==(const Context& other) const {
        return keyspace == other.keyspace && level == other.level &&
               age_max_ms == other.age_max_ms && seen == other.seen && as_of == other.as_of &&
               client == other.client && write_level == other.write_level &&
               (explanation == nullptr) == (other.explanation == nullptr);
    }
};

}  // namespace distkv::model
