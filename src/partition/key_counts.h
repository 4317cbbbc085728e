// How many keys a partition has, so that nobody has to read them to know. The leader counts what a
// request changes, because only there the keys are at hand; everybody adds it up.
//
// A key whose time has come counts until it has been reaped, as Redis does it.
#pragma once

#include <cstdint>

#include "base/codec.h"
#include "base/result.h"
#include "crdt/key_state.h"

namespace distkv::partition {

struct KeyCounts {
    std::int64_t keys = 0;
    std::int64_t expiring = 0;  // Keys that need the reaper: they have an expiry, or debris.

    bool operator==(const KeyCounts&) const = default;

    KeyCounts& operator+=(const KeyCounts& other) {
        keys += other.keys;
        expiring += other.expiring;
        return *this;
    }
    KeyCounts& operator-=(const KeyCounts& other) {
        keys -= other.keys;
        expiring -= other.expiring;
        return *this;
    }
    [[nodiscard]] bool is_possible() const { return expiring >= 0 && keys >= 0; }

    //     signed varint keys, signed varint expiring
    void encode(base::Encoder& out) const;
    static base::Result<KeyCounts> decode(base::Decoder& in);
};

// Of one key: one or none.
KeyCounts counted(const crdt::KeyState& state);

}  // namespace distkv::partition
