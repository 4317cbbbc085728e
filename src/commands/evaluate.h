// What an action does to a key: its answer, and the effects that carry it. Pure, and as Redis 7
// does it where Redis has the command.
//
// The leader of a shard evaluates; what is replicated is the effects, so whatever depends on time,
// on the arithmetic of a machine or on what was there has been decided by then. A key whose time
// has come is not there: nobody sees it, and what is written over it begins with nothing.
//
// One file a family: strings.cc, numbers.cc, keys.cc, expiry.cc.
#pragma once

#include "base/result.h"
#include "crdt/key_state.h"
#include "crdt/writer.h"
#include "model/op.h"

namespace distkv::commands {

struct Evaluated {
    model::OpReply reply;
    crdt::Effects effects;  // None: nothing changes.
};

// At the time of the writer's dot, which must be above all that is in the state, as its `seen` must
// cover it; so two actions of one request have two dots, and the second is evaluated on what the
// first has merged. The state needs only the core of the key. A Call is evaluated by workspace.h.
//
// Of an action that reads, the answer. What a client did wrong is in the reply; an error is a key
// that cannot be evaluated at all.
base::Result<Evaluated> evaluate(const model::Action& action, const crdt::KeyState& state,
                                 const crdt::Writer& writer);

// Of an action that only reads.
model::OpReply answer(const model::Action& action, const crdt::KeyState& state, time::Hlc now);

// The greatest dot of what people see of the key, 0@0.0 when they see none. A writer that has seen
// all that is there gives every change a greater one. (Changes that did not see each other may meet
// under one version: it tells apart what one region wrote, or several in turn.)
model::Version version_of(const crdt::KeyState& state, time::Hlc now);

}  // namespace distkv::commands
