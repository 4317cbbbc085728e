// Cells of a key as the memory tier and the overlay keep them: in a row of bytes, a third of what a
// KeyState takes. Never leaves the process, so there is one version of it.
#pragma once

#include <optional>

#include "base/bytes.h"
#include "base/codec.h"
#include "crdt/key_state.h"
#include "model/value_view.h"
#include "storage/change_set.h"

namespace distkv::storage {

// With the summary; `whole` is not kept.
void pack(const crdt::KeyState& state, base::Encoder& out);
void pack(const crdt::Effect& only_cell, base::Encoder& out);

// Adds the cells to a state, and puts the summary in the place of its own, if there is one.
void unpack(base::ByteView packed, crdt::KeyState& into);

// These three write the cells as they are after a change. The first two return false, and write
// nothing, if the change leaves them as they are.
bool put_if_newer(base::ByteView packed, const crdt::Effect& effect, base::Encoder& out);
bool drop(base::ByteView packed, const RowName& row, base::Encoder& out);
void put_summary(base::ByteView packed, const crdt::Summary& summary, base::Encoder& out);

// Returns the value if its cell is all there is, as of most strings and elements. Else nullopt.
// People see such a string whatever time it is.
std::optional<model::ValueView> lone_value(base::ByteView packed);

}  // namespace distkv::storage
