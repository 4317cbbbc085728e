// Random elements of a collection, for HRANDFIELD, SRANDMEMBER, ZRANDMEMBER and SPOP. All elements
// are equally likely, and each pick takes logarithmic time.
#pragma once

#include "commands/table.h"
#include "crdt/field.h"

namespace distkv::commands {

// Reads the count of HRANDFIELD or SRANDMEMBER.
Result<std::int64_t> pick_count_in(ByteView word);

// Picks from the key of the command. A positive count asks for different elements, as far as there
// are so many. A negative count asks for exactly so many, which may repeat.
Result<std::vector<Bytes>> pick(Invocation& call, crdt::Type type, std::int64_t count);

// Answers one element of the command's key, or null.
Result<void> say_one_pick(Invocation& call, crdt::Type type);

}  // namespace distkv::commands
