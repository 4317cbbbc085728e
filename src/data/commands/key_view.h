// What clients see of a key at one moment. It is valid until the key changes.
#pragma once

#include "crdt/header.h"
#include "crdt/key_state.h"
#include "model/op.h"

namespace distkv::commands {

struct KeyView {
    const crdt::KeyState& state;
    Hlc now;
    const crdt::Header& header;
    crdt::Type type = crdt::Type::kNone;  // kNone if there is no such key.
    bool has_siblings = false;      // Its type is then kString, and its text the newest of them,
    const Bytes* merged = nullptr;  // or this.

    [[nodiscard]] bool exists() const { return type != crdt::Type::kNone; }
    // Whether it may be read as a string: it is one, or a HyperLogLog, or it is missing.
    [[nodiscard]] bool readable() const {
        return !exists() || type == crdt::Type::kString || type == crdt::Type::kHyperLogLog;
    }

    [[nodiscard]] std::uint64_t now_ms() const { return now.micros() / 1000; }

    // Returns the value of a string, or a HyperLogLog in the format of Redis; nullopt if there is
    // no such key.
    [[nodiscard]] model::MaybeBytes text() const;

    [[nodiscard]] model::Version version() const;
};

KeyView look_at(const crdt::KeyState& state, Hlc now);

}  // namespace distkv::commands
