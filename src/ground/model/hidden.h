// Hidden keys hold the state of idempotency keys, locks, reservations, sequences and sagas. They
// are stored, replicated and locked like other keys, and expire like them. But only commands with
// commands::flag::kHidden open them, and no SCAN, DBSIZE, event or eviction includes them.
//
//     kHiddenPrefix, a byte for the kind, the name that the client has given
//
// A hidden key is in the slot of its name. So the operation that uses it names the client's name.
#pragma once

#include "base/prelude.h"

namespace distkv::model {

enum class Hidden : std::uint8_t {
    kIdempotency = 0,
    kLock = 1,
    kStock = 2,
    kReservations = 3,  // These three belong to the stock of the same name.
    kDeadlines = 4,
    kFailures = 5,
    kSequence = 6,
    kSaga = 7,
    kRunningSaga = 8,  // Exists until the saga of the same name has ended.
    kConflicts = 9,    // These three belong to one branch of an active keyspace, and never travel.
    kBacklog = 10,
    kLateMerges = 11,
    kCounter = 12,  // An escrow counter.
    kCursor = 13,   // How far a partition is filled (commands/copies/fill.h).
};

// No text begins like this, and no digest in practice.
inline constexpr ByteView kHiddenPrefix =
    "\xff\xff"
    "distkv:";

[[nodiscard]] inline bool is_hidden(ByteView key) {
    return !key.empty() && key[0] == kHiddenPrefix[0] && key.size() > kHiddenPrefix.size() &&
           key.starts_with(kHiddenPrefix);
}

// Returns nullopt for a client's key.
[[nodiscard]] inline std::optional<Hidden> hidden_kind(ByteView key) {
    return is_hidden(key) ? std::optional(static_cast<Hidden>(key[kHiddenPrefix.size()]))
                          : std::nullopt;
}

// Whether the regions of an active keyspace share the key.
[[nodiscard]] inline bool travels(ByteView key) {
    const Hidden kind = hidden_kind(key).value_or(Hidden::kCounter);
    return kind < Hidden::kConflicts || kind > Hidden::kLateMerges;
}

// Whether a backup has the key.
[[nodiscard]] inline bool is_copied(ByteView key) {
    return travels(key) && hidden_kind(key) != Hidden::kCursor;
}

// The key must be hidden.
[[nodiscard]] inline ByteView name_in(ByteView key) {
    return key.substr(kHiddenPrefix.size() + 1);
}

[[nodiscard]] inline Bytes hidden_key(Hidden kind, ByteView name) {
    return Bytes(kHiddenPrefix).append(1, static_cast<char>(kind)).append(name);
}

// The kInvalid for a client that names a hidden key.
inline std::unexpected<Error> reserved_key() {
    return fail(Errc::kInvalid,
                R"(ERR keys that begin with "\xff\xffdistkv:" are reserved; use another)");
}

}  // namespace distkv::model
