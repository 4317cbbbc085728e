// A user, and the rules of ACL SETUSER that make one. Besides those of rights.h:
//
//     on  off  nopass  resetpass  reset       whether and how it logs in
//     >password  <password  #sha256  !sha256  adds or removes a password
//     (rules)  clearselectors                 a further grant
//     maxconnections=N  maxinflight=SIZE  maxreply=SIZE  maxidle=SECONDS      limits on each node
//     maxrequests=N                           the requests that each node runs for it in a second
//     keyspace=NAME  resetkeyspace            its own keyspace, which is its database 0
//     level=strong  level=bounded:500ms  resetlevel       the level of its reads that name none
//
// Many programs can be given nothing but a URL. The last two kinds of rule let the user in that URL
// choose what the program would otherwise have to say with SELECT and CONSISTENCY.
//
// The directory keeps each user as a shared setting: its rules, one on each line.
#pragma once

#include "access/rights.h"
#include "model/level.h"
#include "model/shared_settings.h"

namespace distkv::access {

// A client that gives no name is this user. Until it is changed, it is open_user().
inline constexpr ByteView kDefaultUser = "default";
inline constexpr ByteView kUserSetting = "access:user:";  // The name follows.

inline constexpr std::size_t kPasswordsMax = 4;  // A login may have to hash once for each.

// Requests and replies up to this size are never refused for their size.
inline constexpr std::size_t kSmallBytes = std::size_t{64} << 10;

// 0: only the node's own limit holds.
struct UserLimits {
    std::uint64_t connections = 0;
    std::uint64_t bytes_in_flight = 0;
    std::uint64_t reply_bytes = 0;
    std::uint64_t idle_seconds = 0;
    std::uint64_t requests_per_s = 0;

    [[nodiscard]] std::vector<std::string> rules() const;
    bool operator==(const UserLimits&) const = default;
};

struct User {
    std::string name;
    bool is_enabled = false;
    bool needs_no_password = false;      // Invariant: then it has no passwords.
    std::vector<std::string> passwords;  // As passwords.h hashes them.
    Rights rights{Grant()};              // Invariant: not empty. Rules change the first.
    UserLimits limits;
    // Its own keyspace; empty if it has none. A keyspace may be pinned to some regions, and a write
    // to database 1 would leave them. So grants that name no keyspaces are confined to this one.
    std::string keyspace;
    std::optional<model::Level> level;  // Never kNone, which would make its writes volatile too.
    std::uint64_t age_max_ms = 0;       // Only for kBounded.

    // Returns the level as its rule has it, such as "bounded:500ms"; empty if there is none.
    [[nodiscard]] std::string level_text() const;
    // Returns rules that make this user of a new one.
    [[nodiscard]] std::vector<std::string> rules() const;
    bool operator==(const User&) const = default;
};

bool is_user_name(ByteView name);

// Joins the words of each "(...)" into one rule.
Result<std::vector<std::string>> rules_in(std::span<const ByteView> words);

// Returns the commands that the rules name, in lower case, for a caller who knows which exist.
std::vector<std::string> commands_named(std::span<const std::string> rules);

// Returns the rule without its secret, if it has one.
std::string redacted(ByteView rule);

// kInvalid has the text for the client. It hashes the passwords in the rules, which is slow.
// `salt` must be fresh.
Result<User> with_rules(User user, std::span<const std::string> rules, ByteView salt);

// The text of a user's setting, and back. A text that cannot be read gives a user who is off.
std::string to_setting(const User& user);
User user_from_setting(ByteView name, ByteView text);

// The default user as Redis has it: anybody may do everything.
User open_user();

// For a founder: the default user with all rights and that password. Slow, like with_rules().
model::SettingChange first_user(ByteView password, ByteView salt);

}  // namespace distkv::access
