// What a user may do, in the rules of Redis's ACL, and two more kinds:
//
//     +get  -config|set  +@read  allcommands  nocommands      commands; the last one that fits wins
//     ~app:*  %R~log:*  %W~in:*  allkeys  resetkeys           keys
//     &news.*  allchannels  resetchannels                     channels
//     keyspaces=shop,cache-*  allkeyspaces                    where all that holds; else everywhere
//     +admin|monitor  +admin|keyspace  +admin|cluster         the operator's API, as if commands
//
// This module knows no command. commands/permit.h says what each needs.
#pragma once

#include "base/glob.h"

namespace distkv::access {

inline constexpr ByteView kCategoryNames[] = {
    "keyspace", "read",   "write",       "set",       "sortedset",  "list",        "hash",
    "string",   "bitmap", "hyperloglog", "geo",       "stream",     "pubsub",      "admin",
    "fast",     "slow",   "blocking",    "dangerous", "connection", "transaction", "scripting"};

// A bit for each of kCategoryNames.
using Categories = std::uint32_t;

// Returns 0 for an unknown name.
constexpr Categories category(ByteView name) {
    for (std::size_t i = 0; i < std::size(kCategoryNames); ++i) {
        if (kCategoryNames[i] == name) {
            return Categories{1} << i;
        }
    }
    return 0;
}

// The operator's API. In rules these stand for commands of kAdminCategories.
inline constexpr ByteView kMonitor = "admin|monitor";
inline constexpr ByteView kKeyspaceAdmin = "admin|keyspace";
inline constexpr ByteView kClusterAdmin = "admin|cluster";
inline constexpr Categories kAdminCategories =
    category("admin") | category("dangerous") | category("slow");

// kLook learns only that a key exists, or its type or size. Any pattern allows it.
enum class KeyUse : std::uint8_t { kLook = 0, kRead = 1, kWrite = 2, kReadWrite = 3 };

// Commands, and what they may touch. Redis calls this a selector. A new one allows nothing.
class Grant {
public:
    // kInvalid says what is wrong with the rule. It does not know which commands exist.
    Result<void> apply(ByteView rule);

    // `name` is in lower case: "get", "config|set".
    [[nodiscard]] bool allows_command(ByteView name, Categories categories) const;
    [[nodiscard]] bool allows_key(ByteView key, KeyUse use) const {
        for (const KeyPattern& each : keys_) {
            if (each.allows(use) && each.matches(key)) {
                return true;
            }
        }
        return false;
    }
    [[nodiscard]] bool allows_all_keys(KeyUse use) const;
    // A pattern is allowed only if a rule has the very same one.
    [[nodiscard]] bool allows_channel(ByteView channel, bool is_pattern) const;
    [[nodiscard]] bool covers(ByteView keyspace) const;
    [[nodiscard]] bool covers_all_keyspaces() const { return keyspaces_.empty(); }
    [[nodiscard]] bool allows_everything() const;

    // Rules that make this grant, with blanks between them.
    [[nodiscard]] std::string commands_text() const;
    [[nodiscard]] std::string keys_text() const;
    [[nodiscard]] std::string channels_text() const;
    [[nodiscard]] std::string keyspaces_text() const;  // Empty if it covers all.
    [[nodiscard]] std::string text() const;

    bool operator==(const Grant&) const = default;

private:
    struct KeyPattern {
        std::string glob;
        KeyUse use = KeyUse::kReadWrite;
        bool is_prefix = false;  // Its only special character is a star at the end.

        [[nodiscard]] bool allows(KeyUse wanted) const {
            return (std::to_underlying(wanted) & ~std::to_underlying(use)) == 0;
        }
        [[nodiscard]] bool matches(ByteView key) const {
            if (!is_prefix) {
                return base::matches(glob, key);
            }
            // The first byte spares most patterns that do not match a call of memcmp.
            const ByteView prefix(glob.data(), glob.size() - 1);
            return prefix.empty() || (key.starts_with(prefix.front()) && key.starts_with(prefix));
        }
        bool operator==(const KeyPattern&) const = default;
    };

    Result<void> add_command(std::string rule);
    Result<void> add_keys(ByteView rule);
    Result<void> add_channels(ByteView glob);
    Result<void> set_keyspaces(ByteView list);

    // Invariant: in lower case; the first is "+@all" or "-@all"; no two have the same subject.
    std::vector<std::string> commands_{"-@all"};
    std::vector<KeyPattern> keys_;
    std::vector<std::string> channels_;
    std::vector<std::string> keyspaces_;  // Empty: all.
};

// A command is allowed if one grant allows it with all its keys and channels.
using Rights = std::vector<Grant>;
inline constexpr std::size_t kGrantsMax = 16;

// Parses rules that have blanks between them.
Result<Grant> parse_grant(ByteView rules);

// One line for each grant. A script takes its caller's rights along in this form.
std::string to_text(std::span<const Grant> rights);
Result<Rights> parse_rights(ByteView text);

// Splits at each separator, and leaves out empty parts.
std::vector<ByteView> split(ByteView text, char separator);
std::string in_lower_case(ByteView text);

}  // namespace distkv::access
