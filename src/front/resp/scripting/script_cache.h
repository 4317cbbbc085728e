// The scripts that this node knows by their SHA-1. It forgets the least recently used ones; clients
// then get NOSCRIPT, and send the code again.
#pragma once

#include "lua/interpreter.h"

namespace distkv::resp {

// Kept small, because the code travels with every call.
inline constexpr std::size_t kScriptBytesMax = std::size_t{1} << 20;

struct KnownScript {
    Bytes sha;
    Bytes code;
    std::optional<unsigned> flags;  // nullopt if it does not begin with #!.
};

// A returned pointer is valid until the next call.
class ScriptCache {
public:
    // Returns null if the script is not known.
    const KnownScript* find(ByteView sha);
    // kInvalid tells the client what is wrong with the code.
    Result<const KnownScript*> load(ByteView code, lua::Interpreter& interpreter);

    void add(const KnownScript& script) {
        if (find(script.sha) == nullptr) {
            keep(script);
        }
    }
    [[nodiscard]] std::uint64_t loads() const { return loads_; }  // Of code that was new.
    [[nodiscard]] std::size_t size() const { return recent_.size() + older_.size(); }
    [[nodiscard]] std::size_t code_bytes() const;

private:
    const KnownScript* keep(KnownScript script);

    // When `recent_` is full it becomes `older_`. A script that is used moves back.
    using Scripts = std::map<Bytes, KnownScript, std::less<>>;
    Scripts recent_;
    Scripts older_;
    Bytes last_loaded_;  // Its SHA-1.
    std::size_t recent_bytes_ = 0;
    std::uint64_t loads_ = 0;
};

// Returns the words of the first line, or none if it has no end or its quotes are unbalanced.
std::vector<Bytes> words_of_first_line(ByteView code);

}  // namespace distkv::resp
