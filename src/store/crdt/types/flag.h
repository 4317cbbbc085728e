// A flag, on or off. A concurrent enable wins over a disable. Off is the same as no such key.
#pragma once

#include "crdt/writer.h"

namespace distkv::crdt {

// Reply: whether the flag changed. Enabling a flag that is on still writes: the new dot protects it
// from a concurrent disable.
Result<Outcome<bool>> flag_enable(const KeyState& state, const Writer& writer);
Result<Outcome<bool>> flag_disable(const KeyState& state, const Writer& writer);

Result<bool> flag_is_enabled(const KeyState& state, Hlc now);

}  // namespace distkv::crdt
