// The Lua code that a node knows: the scripts of EVAL, and the libraries of FUNCTION.
#pragma once

#include "lua/interpreter.h"
#include "model/shared_settings.h"
#include "world/world.h"

namespace distkv::resp {

// The scripts that this node knows by their SHA-1. It forgets the least recently used ones; clients
// then get NOSCRIPT, and send the code again.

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
    [[nodiscard]] std::uint64_t loads() const { return loads_; }  // Counts new scripts.
    [[nodiscard]] std::size_t size() const { return recent_.size() + older_.size(); }
    [[nodiscard]] std::size_t code_bytes() const;

private:
    const KnownScript* keep(KnownScript script);

    // When `recent_` is full it becomes `older_`. A script that is used moves back.
    using Scripts = std::map<Bytes, KnownScript, std::less<>>;
    Scripts recent_;
    Scripts older_;
    Bytes last_loaded_;  // The SHA-1 of the script that was loaded last.
    std::size_t recent_bytes_ = 0;
    std::uint64_t loads_ = 0;
};

// Returns the words of the first line, or none if it has no end or its quotes are unbalanced.
std::vector<Bytes> words_of_first_line(ByteView code);

// The libraries of FUNCTION. Their code is in the settings that the cluster shares. Each node runs
// that code once to learn which functions it has.

// The name of a library's setting is this prefix, then the library's name.
inline constexpr ByteView kLibrarySetting = "library:";

struct Library {
    std::string name;
    Bytes code;
    Bytes sha;
    std::vector<lua::Function> functions;
};

// Reads the name in "#!lua name=mine". kInvalid has the text for the client.
Result<std::string> name_of_library(ByteView code);
Result<Library> examine_library(ByteView code, lua::Interpreter& interpreter);

class Libraries {
public:
    // Updates the libraries from the settings. Cheap if those have not changed.
    void follow(const model::SharedSettings& settings, lua::Interpreter& interpreter, World& world);

    [[nodiscard]] const std::map<std::string, Library>& all() const { return libraries_; }

    // A stored library that does not load. A restore may have brought a hostile one, or the node
    // may only have stalled. So it is tried again, and each failure doubles the pause.
    struct Parked {
        Bytes code;
        Duration pause = std::chrono::seconds(1);
        MonoTime until{};
    };
    [[nodiscard]] const std::map<std::string, Parked>& parked() const { return parked_; }

    struct Found {
        const Library* library;
        const lua::Function* function;
    };
    // Ignores case. If two libraries with the same function were loaded concurrently, the first by
    // name wins.
    [[nodiscard]] std::optional<Found> find_function(ByteView name) const;

private:
    std::optional<std::uint64_t> version_;
    std::map<std::string, Library> libraries_;
    std::map<std::string, Parked> parked_;
    std::map<std::string, Found> functions_;  // By name in lower case.
};

}  // namespace distkv::resp
