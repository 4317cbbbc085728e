// The expiry of a key. Among concurrent settings the longest wins, and PERSIST beats them all. A
// setting that has seen others replaces them.
#pragma once

#include "crdt/writer.h"

namespace distkv::crdt {

// EXPIREAT, in milliseconds since 1970. A time that has passed deletes the key. Reply: whether the
// key exists.
Result<Outcome<bool>> expire_at(const KeyState& state, std::uint64_t at_ms, const Writer& writer);

// PERSIST. Reply: whether there was an expiry to remove.
Result<Outcome<bool>> persist(const KeyState& state, const Writer& writer);

struct Expiry {
    bool exists = false;
    std::optional<std::uint64_t> at_ms;  // nullopt if the key does not expire.

    bool operator==(const Expiry&) const = default;
};
Expiry expiry_of(const KeyState& state, Hlc now);

}  // namespace distkv::crdt
