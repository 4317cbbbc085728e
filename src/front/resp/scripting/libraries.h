// The libraries of FUNCTION. Their code is in the settings that the cluster shares. Each node runs
// that code once to learn which functions it has.
#pragma once

#include "lua/interpreter.h"
#include "model/shared_settings.h"
#include "world/world.h"

namespace distkv::resp {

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
