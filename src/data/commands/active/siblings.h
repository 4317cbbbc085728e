// Strings in a keyspace with merge=siblings or merge=lua. Concurrent values all stay, as *siblings*
// (crdt/types/siblings.h), until a client writes one that replaces them.
//
// A merge function runs at each read, on all siblings in the order of their dots, and its result is
// not stored. Otherwise one region would have f(f(a, b), c), and another f(f(c, b), a).
#pragma once

#include "lua/interpreter.h"
#include "model/op.h"

namespace distkv::commands {

class Workspace;
struct OpenKey;

inline constexpr ByteView kLuaMerge = "lua:";     // The code follows.
inline constexpr std::size_t kManySiblings = 10;  // From here on, users are warned.

// Evaluates an action other than a Call, and merges its effects.
Result<model::OpReply> act_on_siblings(Workspace& keys, OpenKey& key, const model::Action& action);

// Checks that the code defines merge(key, values).
Result<void> check_merge_function(lua::Interpreter& lua, ByteView code);

}  // namespace distkv::commands
