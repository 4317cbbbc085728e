// Cells of a key as the memory tier and the overlay keep them: packed into bytes, a third of the
// size of a KeyState. The format never leaves the process, so it has no versions.
#pragma once

#include <optional>

#include "base/bytes.h"
#include "base/codec.h"
#include "crdt/key_state.h"
#include "model/value_view.h"
#include "storage/change_set.h"

namespace distkv::storage {

inline constexpr base::ByteView kNoCells{"\0", 1};

// Packs the summary too, but not `whole`.
void pack(const crdt::KeyState& state, base::Encoder& out);
void pack(const crdt::Effect& only_cell, base::Encoder& out);

// Adds the cells to a state. A packed summary, if there is one, replaces the state's.
void unpack(base::ByteView packed, crdt::KeyState& into);

// These three write the cells as they are after a change. The first two return false, and write
// nothing, if the change leaves them as they are.
bool put_if_newer(base::ByteView packed, const RowName& row, base::ByteView cell,
                  base::Encoder& out);
bool drop(base::ByteView packed, const RowName& row, base::Encoder& out);
void put_summary(base::ByteView packed, base::ByteView summary, base::Encoder& out);

// Returns the value if its cell is the only one, as in most strings and elements; else nullopt.
// Such a string is visible at any time. `clears` is as in crdt::plain_value().
std::optional<model::ValueView> lone_value(base::ByteView packed,
                                           model::VersionVector* clears = nullptr);

}  // namespace distkv::storage
