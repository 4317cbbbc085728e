// The scripts that this node knows by their SHA-1. It forgets those that were not used for longest;
// clients then hear NOSCRIPT, and send the code again.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "lua/interpreter.h"

namespace distkv::gateway {

// The code travels with every call.
inline constexpr std::size_t kScriptBytesMax = std::size_t{1} << 20;

struct KnownScript {
    base::Bytes sha;
    base::Bytes code;
    std::optional<unsigned> flags;  // None: it does not begin with #!.
};

// What it returns holds until the next call.
class ScriptCache {
public:
    // Null: it is not known.
    const KnownScript* find(base::ByteView sha);
    // kInvalid: what is wrong with the code, as the client is told.
    base::Result<const KnownScript*> load(base::ByteView code, lua::Interpreter& interpreter);

private:
    const KnownScript* keep(KnownScript script);

    // When `recent_` is full it becomes `older_`. A script that is used moves back.
    using Scripts = std::map<base::Bytes, KnownScript, std::less<>>;
    Scripts recent_;
    Scripts older_;
    std::size_t recent_bytes_ = 0;
};

// Returns the words of the first line, or none if it has no end or its quotes are unbalanced.
std::vector<base::Bytes> words_of_first_line(base::ByteView code);

}  // namespace distkv::gateway
