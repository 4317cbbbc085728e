// What an action does to a key: its answer, and the effects that carry it. Pure, and as Redis 7
// does it where Redis has the command.
//
// The leader of a partition evaluates, and only the effects are replicated. So whatever depends on
// the time, on a machine's arithmetic or on the previous state is decided by then. An expired key
// does not exist: no client sees it, and a write to it starts from nothing.
//
// The actions are in strings/strings.cc and keys/keys.cc.
#pragma once

#include "crdt/header.h"
#include "crdt/key_state.h"
#include "crdt/writer.h"
#include "model/op.h"

namespace distkv::commands {

// What clients see of a key at one moment. It is valid until the key changes.
struct KeyView {
    const crdt::KeyState& state;
    Hlc now;
    const crdt::Header& header;
    crdt::Type type = crdt::Type::kNone;  // kNone if there is no such key.
    bool has_siblings = false;  // Siblings appear as a string whose text is the newest of them.
    // If set, the merge function's result, which replaces that text.
    const Bytes* merged = nullptr;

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

struct Evaluated {
    model::OpReply reply;
    crdt::Effects effects;  // Empty if nothing changes.
};

// Evaluates at the time of the writer's dot. The dot must be above all that is in the state, and
// `seen` must cover the state. So two actions of one request have two dots, and the second sees
// what the first has merged. The state needs only the key's core. workspace.h evaluates a Call.
//
// An action that reads gives only an answer. A client's mistake is in the reply; an error means
// that the key cannot be evaluated at all. `merged` is the text of a key with several siblings.
Result<Evaluated> evaluate(const model::Action& action, const crdt::KeyState& state,
                           const crdt::Writer& writer, const Bytes* merged = nullptr);

// Evaluates an action that only reads.
model::OpReply answer(const model::Action& action, const crdt::KeyState& state, Hlc now);

// Returns the key's version: the greatest dot of what clients can see, or 0@0.0 if they see no key.
// A writer that has seen the whole state gives each change a greater dot, so the version
// distinguishes the writes of one region, or of several that take turns. Concurrent changes may
// leave it the same.
model::Version version_of(const crdt::KeyState& state, Hlc now);

}  // namespace distkv::commands
