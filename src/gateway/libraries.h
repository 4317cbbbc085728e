// The libraries of FUNCTION. Their code stands in the settings that the cluster shares. Each node
// runs that code once to learn which functions it has.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "lua/interpreter.h"
#include "model/shared_settings.h"

namespace distkv::gateway {

// The name of a library's setting is this, and then its own.
inline constexpr base::ByteView kLibrarySetting = "library:";

struct Library {
    std::string name;
    base::Bytes code;
    base::Bytes sha;
    std::vector<lua::Function> functions;
};

// Reads the name in "#!lua name=mine". kInvalid: as the client is told.
base::Result<std::string> name_of_library(base::ByteView code);
base::Result<Library> examine_library(base::ByteView code, lua::Interpreter& interpreter);

class Libraries {
public:
    // It is cheap if the settings have not changed.
    void follow(const model::SharedSettings& settings, lua::Interpreter& interpreter);

    [[nodiscard]] const std::map<std::string, Library>& all() const { return libraries_; }

    struct Found {
        const Library* library;
        const lua::Function* function;
    };
    // In any case. If two libraries were loaded at once with the same function, the first by name
    // has it.
    [[nodiscard]] std::optional<Found> find_function(base::ByteView name) const;

private:
    std::optional<std::uint64_t> version_;
    std::map<std::string, Library> libraries_;
    std::map<std::string, Found> functions_;  // In small letters.
};

}  // namespace distkv::gateway
