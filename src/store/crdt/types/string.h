// Strings and counters: a register that all origins share, in which the greatest dot stays, plus
// what each origin has added. SET takes away the additions that it saw; one that it did not see is
// added to the winning value. This file also has flags, and DEL for a key of any type.
#pragma once

#include "crdt/writer.h"

namespace distkv::crdt {

struct StringSet {
    bool keeps_ttl = false;                   // If false, the expiry is expires_ms, or none.
    std::optional<std::uint64_t> expires_ms;  // Since 1970. A past time deletes the key.
};

// A key of another type is deleted first, as in Redis.
Result<Outcome<bool>> string_set(const KeyState& state, Bytes value, StringSet options,
                                 const Writer& writer);

Result<Outcome<std::int64_t>> string_increment(const KeyState& state, std::int64_t by,
                                               const Writer& writer);

// DEL. Reply: whether the key existed.
Result<Outcome<bool>> key_remove(const KeyState& state, const Writer& writer);

// INCRBYFLOAT among several writers. Reply: the sum.
Result<Outcome<Bytes>> string_add_fraction(const KeyState& state, double by, const Writer& writer);

// ---- Flags

// A flag, on or off. A concurrent enable wins over a disable. Off is the same as no such key.

// Reply: whether the flag changed. Enabling a flag that is on still writes: the new dot protects it
// from a concurrent disable.
Result<Outcome<bool>> flag_enable(const KeyState& state, const Writer& writer);

Result<bool> flag_is_enabled(const KeyState& state, Hlc now);

}  // namespace distkv::crdt
