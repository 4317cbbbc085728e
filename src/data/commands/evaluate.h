// What an action does to a key: its answer, and the effects that carry it. Pure, and as Redis 7
// does it where Redis has the command.
//
// The leader of a shard evaluates, and only the effects are replicated. So whatever depends on the
// time, on a machine's arithmetic or on the previous state is decided by then. An expired key does
// not exist: no client sees it, and a write to it starts from nothing.
//
// One file per family: strings.cc, numbers.cc, keys.cc, expiry.cc.
#pragma once

#include "crdt/key_state.h"
#include "crdt/writer.h"
#include "model/op.h"

namespace distkv::commands {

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

// Returns the greatest dot of what clients see of the key; 0@0.0 if they see no key. A writer that
// has seen the whole state gives every change a greater one. (Concurrent changes may share one
// version: it only tells apart what one region wrote, or several in turn.)
model::Version version_of(const crdt::KeyState& state, Hlc now);

}  // namespace distkv::commands
