// The cells of a part as the buffer pool keeps them: packed into bytes, a third of the size of a
// KeyState. All cells of a part have the same element, which is left out. The format never leaves
// the process, so it has no versions. Equal cells have equal bytes.
#pragma once

#include "base/codec.h"
#include "crdt/key_state.h"
#include "model/op.h"
#include "storage/change_set.h"

namespace distkv::storage {

inline constexpr ByteView kNoCells{"\0", 1};

// These two take the summary along, but not `whole`. `into` must be new.
void pack(const crdt::KeyState& state, base::Encoder& out);
void unpack(ByteView packed, ByteView element, crdt::KeyState& into);

// These three write the cells as they are after a change. The first two return false, and write
// nothing, if the change leaves them as they are.
bool put_if_newer(ByteView packed, const RowName& row, ByteView cell, base::Encoder& out);
bool drop(ByteView packed, const RowName& row, base::Encoder& out);
void put_summary(ByteView packed, ByteView summary, base::Encoder& out);

// Returns the value if its cell is the only one, as in most strings and elements; else nullopt.
// Such a string is visible at any time.
std::optional<model::ValueView> lone_value(ByteView packed);

}  // namespace distkv::storage
