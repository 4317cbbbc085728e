// Texts that the whole cluster shares, by name. The directory keeps them, so every node has a copy.
// They are few and change seldom.
#pragma once

#include "base/prelude.h"

namespace distkv::model {

// The settings with this prefix hold users and secrets. No client reads them as they are.
inline constexpr std::string_view kAccessPrefix = "access:";

// Limit on names and texts together: the directory is one file of at most 16 MiB, written whole.
// The settings of access have as much again, so a flood of functions cannot block a revocation.
inline constexpr std::size_t kSharedBytesMax = std::size_t{1} << 20;
inline constexpr std::size_t kSharedSettingsMax = 4096;

inline constexpr std::string_view kNotifiedSetting = "notify-keyspace-events";

// The settings with this prefix say when each keyspace was last backed up.
inline constexpr std::string_view kBackupPrefix = "backup:";

struct SettingChange {
    enum class Only : std::uint8_t { kAlways, kIfAbsent, kIfPresent, kIfUnchanged };

    std::string name;
    std::optional<std::string> text;  // nullopt removes the name.
    Only only = Only::kAlways;
    std::string before = {};  // For kIfUnchanged: the text that the name must have.

    bool operator==(const SettingChange&) const = default;
};

struct SharedSettings {
    std::map<std::string, std::string, std::less<>> texts;
    // Grows with each change, so that derived data can be cached. At feature level 2 the directory
    // does not count the notes of backups, from which nothing is derived.
    std::uint64_t version = 0;

    // Makes all changes, in order, or none. kNotFound: a name is not as `only` requires.
    // kInvalid: the settings would be too many or too large.
    Result<void> change(std::span<const SettingChange> changes);

    [[nodiscard]] bool fit() const;

    // Empty if the name is not there.
    [[nodiscard]] std::string_view text_of(std::string_view name) const {
        const auto found = texts.find(name);
        return found == texts.end() ? std::string_view() : found->second;
    }

    bool operator==(const SharedSettings&) const = default;
};

}  // namespace distkv::model
