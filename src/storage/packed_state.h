// Cells of a key as the memory tier keeps them: in a row of bytes, a third of what a KeyState
// takes. Never leaves the process, so there is one version of it.
#pragma once

#include <optional>

#include "base/bytes.h"
#include "crdt/key_state.h"

namespace distkv::storage {

// With the summary; `whole` is not kept.
void pack(const crdt::KeyState& state, base::Bytes& into);

// Adds the cells to a state, and puts the summary in the place of its own, if there is one.
void unpack(base::ByteView packed, crdt::KeyState& into);

// Returns the value's cell if it is all there is, as of most strings and elements. Else nullopt.
// People see such a string whatever time it is.
std::optional<crdt::Cell> lone_value(base::ByteView packed);

}  // namespace distkv::storage
