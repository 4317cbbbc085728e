// Every setting: its name, its allowed values, its field in Settings, and when a new value takes
// effect. Only for this folder.
#pragma once

#include "node/settings/settings.h"

namespace distkv::node {

// A value from the file, or one reading of an environment variable.
struct OtherValue {};  // A date, a fraction or a table. No setting takes one.
using Value = std::variant<OtherValue, std::string, std::int64_t, bool, std::vector<std::string>>;

// The following structs are the kinds of setting. Each has a take(), which stores a valid value and
// returns "". For an invalid value, it returns a description of what would be valid.
struct Text {
    std::string Settings::* at;
    bool (*fits)(std::string_view);
    std::string_view right;
    std::string take(const Value& value, Settings& into) const;
};
struct RegionName {  // US-EAST is written us-east everywhere else.
    std::string Settings::* at;
    std::string take(const Value& value, Settings& into) const;
};
struct Texts {
    std::vector<std::string> Settings::* at;
    bool (*fits)(std::string_view);
    std::string_view example;
    std::string take(const Value& value, Settings& into) const;
};
struct Networks {
    gateway::ClientNetworks Settings::* at;
    std::string take(const Value& value, Settings& into) const;
};
struct Flag {
    bool Settings::* at;
    std::string take(const Value& value, Settings& into) const;
};
struct Level {
    base::LogLevel Settings::* at;
    std::string take(const Value& value, Settings& into) const;
};
// If the default is 0 and `min` is not, "auto" stands for that.
struct Whole {
    std::uint64_t Settings::* at;
    std::uint64_t min;
    std::uint64_t max;
    std::string take(const Value& value, Settings& into) const;
};
// In bytes: a text with a unit, or a number. If the default is 0, "auto" stands for that.
struct Size {
    std::uint64_t Settings::* at;
    std::uint64_t min;
    std::string_view because;  // The reason for `min`.
    std::string take(const Value& value, Settings& into) const;
};

enum class When : std::uint8_t {
    kAtOnce,
    kAfterRestart,
    kNever,  // It only matters when the node founds or joins its cluster.
};

struct Setting {
    std::string_view name;  // "listen.resp"
    When when;
    std::variant<Text, RegionName, Texts, Networks, Flag, Level, Whole, Size> kind;
};

// In the order of docs/examples/node.toml.
std::span<const Setting> settings_table();

struct Said {
    std::string name;  // It may be the name of no setting.
    Value value;
    std::uint32_t line = 0;
};

// Makes Settings of the file's values, overridden by the environment.
Result<Settings> settle(const std::vector<Said>& said, const std::string& file,
                        const Environment& environment);

}  // namespace distkv::node
