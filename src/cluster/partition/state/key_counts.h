// How many keys a partition has and how large they are, so that no scan is needed to find out. The
// leader counts what a request changes, because only it has the keys loaded. Every replica adds
// these changes up.
//
// An expired key counts until it has been reaped, as in Redis.
//
//     signed varint  keys, expiring, bytes, evicted, hidden, sagas
#pragma once

#include "crdt/key_state.h"

namespace distkv::partition {

struct KeyCounts {
    std::int64_t keys = 0;
    std::int64_t expiring = 0;  // Keys that need the reaper: they have an expiry, or debris.
    std::int64_t bytes = 0;     // The size of keys and values.
    std::int64_t evicted = 0;   // Keys evicted so far.
    std::int64_t hidden = 0;    // Those of `keys` that no client sees (model/hidden.h).
    std::int64_t sagas = 0;     // Those of `hidden` that stand for a running saga.

    bool operator==(const KeyCounts&) const = default;

    KeyCounts& operator+=(const KeyCounts& other) {
        keys += other.keys;
        expiring += other.expiring;
        bytes += other.bytes;
        evicted += other.evicted;
        hidden += other.hidden;
        sagas += other.sagas;
        return *this;
    }
    KeyCounts& operator-=(const KeyCounts& other) {
        keys -= other.keys;
        expiring -= other.expiring;
        bytes -= other.bytes;
        evicted -= other.evicted;
        hidden -= other.hidden;
        sagas -= other.sagas;
        return *this;
    }
    [[nodiscard]] std::uint64_t size() const {
        return bytes < 0 ? 0 : static_cast<std::uint64_t>(bytes);
    }
    [[nodiscard]] std::int64_t shown() const { return keys - hidden; }
    [[nodiscard]] bool is_possible() const {
        return expiring >= 0 && keys >= hidden && hidden >= 0;
    }
};

// Returns what one key contributes: a count of one or zero.
KeyCounts counted(ByteView key, const crdt::KeyState& state);

}  // namespace distkv::partition
