// The settings of a keyspace. One table (settings.cc) gives their parsing and checks, the JSON, the
// routes, the program's NAME=VALUE words and help, and docs/reference/keyspace-settings.md.
#pragma once

#include "admin/api/operation.h"
#include "directory/state.h"

namespace distkv::admin {

inline constexpr std::string_view kNearest = "nearest";  // The standby, if no region is named.

// What the settings of one request are applied to. Only the policy starts with present values.
struct KeyspaceDraft {
    const directory::State& state;
    // A global mode has no regions here yet; the caller fills them in.
    directory::Policy policy;
    std::vector<directory::RegionId> regions = {};
    directory::RegionId home = {};
    std::optional<std::uint64_t> partitions = {};
    std::vector<directory::RegionId> allowed = {};  // The regions of the pin, as they were named.
};

struct Setting {
    // The type in JSON. A flag may also be the string "true" or "false", a size is a number or a
    // string like "1gb", and a count is a number or a word.
    enum class Type : std::uint8_t { kText, kNumber, kFlag, kSize, kList, kCount };

    std::string_view name;
    Type type = Type::kText;
    std::string_view example;  // As on the command line.
    std::string_view by_default;
    std::string_view help;
    bool is_fixed = false;  // It can be set only when a keyspace is created.
    bool is_new = false;    // A node of release 1.0 does not know it, and so does not show it.

    // Checks a value of that type, and stores it.
    Result<void> (*parse)(const wire::Json& value, KeyspaceDraft& draft);
    // Returns the present value. It is null for settings that are not shown from the policy.
    wire::Json (*show)(const directory::Policy& policy, const directory::State& state) = nullptr;

    // Returns the JSON for a value on the command line.
    [[nodiscard]] Result<wire::Json> json_of(const std::string& text) const;
};

std::span<const Setting> keyspace_settings();
const Setting& setting_named(std::string_view name);  // It must exist.

struct SettingValues {
    static SettingValues of(const directory::Policy& policy, const directory::State& state);

    // Takes "history=24h", and returns its row.
    Result<const Setting*> take(const std::string& word, bool is_new_keyspace);
    [[nodiscard]] bool has(std::string_view name) const {
        return values.contains(name) && values.at(name);
    }
    [[nodiscard]] std::string text(std::string_view name) const;
    Result<void> apply_to(KeyspaceDraft& draft) const;

    Field field(const Setting& setting);
    Fields fields();  // Those of the policy.

    std::map<std::string_view, std::optional<wire::Json>> values;  // By the name in the table.
};

}  // namespace distkv::admin
