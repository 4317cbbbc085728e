#include "access/users.h"

#include "access/passwords.h"
#include "model/memory_limit.h"
#include "time/text.h"

namespace distkv::access {

namespace {

constexpr std::size_t kUserNameBytesMax = 64;
constexpr std::size_t kUserBytesMax = std::size_t{64} << 10;  // It travels with each script.
constexpr std::size_t kRulesMax = 2048;
constexpr std::size_t kRuleShownMax = 128;
constexpr std::size_t kDigestDigits = 64;
constexpr ByteView kOwnKeyspaceRule = "keyspace=";
constexpr ByteView kLevelRule = "level=";

struct LimitRule {
    ByteView prefix;
    std::uint64_t UserLimits::* value;
    bool is_size;
};
constexpr LimitRule kLimitRules[] = {{"maxconnections=", &UserLimits::connections, false},
                                     {"maxinflight=", &UserLimits::bytes_in_flight, true},
                                     {"maxreply=", &UserLimits::reply_bytes, true},
                                     {"maxidle=", &UserLimits::idle_seconds, false},
                                     {"maxrequests=", &UserLimits::requests_per_s, false}};

std::unexpected<Error> wrong(std::string why) {
    return fail(Errc::kInvalid, std::move(why));
}

bool is_about_password(ByteView rule) {
    return !rule.empty() && ByteView("><#!").contains(rule.front());
}

Result<std::uint64_t> limit_in(ByteView text, bool is_size) {
    if (!is_size) {
        const auto number = base::to_number<std::uint32_t>(text);
        return number ? Result<std::uint64_t>(*number) : wrong("Give a number, or 0 for no limit");
    }
    const auto bytes = model::parse_memory(text);
    return bytes && (*bytes == 0 || *bytes >= kSmallBytes)
               ? bytes
               : wrong("Give a size of at least 64kb, such as 10mb, or 0 for no limit");
}

// A password that the user had before this command keeps its hash. The hash is all that the cluster
// knows of a password, so with a new one it would believe that the password has been changed.
Result<void> change_passwords(User& user, ByteView rule, ByteView salt,
                              std::span<const std::string> former) {
    const bool adds = rule.front() == '>' || rule.front() == '#';
    const bool is_clear = rule.front() == '>' || rule.front() == '<';
    const ByteView text = rule.substr(1);
    const bool is_hash = !is_clear && is_password_hash(text);  // As ACL LIST shows it.
    if (!is_clear && !is_hash && !is_hex(text, kDigestDigits)) {
        return wrong("Give a SHA-256 as 64 hexadecimal digits in lower case");
    }
    const auto digest = is_clear ? digest_of_password(text) : PasswordDigest{std::string(text)};
    const auto fits = [&](const std::string& each) {
        return is_hash ? each == text : is_hash_of(digest, each);
    };
    const auto same = std::ranges::find_if(user.passwords, fits);
    if (!adds) {
        if (same == user.passwords.end()) {
            return wrong("The password you are trying to remove from the user does not exist");
        }
        user.passwords.erase(same);
    } else if (same == user.passwords.end()) {
        if (user.passwords.size() == kPasswordsMax) {
            return wrong(fmt::format("A user has at most {} passwords", kPasswordsMax));
        }
        user.needs_no_password = false;
        const auto kept = std::ranges::find_if(former, [&](const std::string& each) {
            return !std::ranges::contains(user.passwords, each) && fits(each);
        });
        user.passwords.push_back(kept != former.end() ? *kept
                                 : is_hash            ? std::string(text)
                                                      : hash_password(digest, salt));
    }
    return {};
}

// The grants that were confined to its former keyspace move with it.
Result<void> give_keyspace(User& user, ByteView name) {
    if (name.empty() ||
        name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_-.") != ByteView::npos) {
        return wrong("Name one keyspace, as in keyspace=shop. A list goes into keyspaces=");
    }
    for (Grant& grant : user.rights) {
        if (grant.covers_all_keyspaces() ||
            grant.keyspaces_text() == "keyspaces=" + user.keyspace) {
            TRY(grant.apply(fmt::format("keyspaces={}", name)));
        }
    }
    user.keyspace = name;
    return {};
}

Result<void> give_level(User& user, ByteView text) {
    const std::size_t colon = std::min(text.find(':'), text.size());
    user.level = TRY(model::parse_level(text.substr(0, colon)));
    user.age_max_ms = 0;
    if (user.level == model::Level::kNone) {
        return wrong("At the level none, writes are not stored. Give that level to a keyspace");
    }
    if (user.level != model::Level::kBounded) {
        return colon == text.size() ? Result<void>() : wrong("Only bounded takes a staleness");
    }
    const auto age = time::parse_duration(text.substr(std::min(colon + 1, text.size())));
    if (!age || *age < 1ms || *age > 24h) {
        return wrong("Give the maximum staleness, from 1ms to 24h, as in level=bounded:500ms");
    }
    user.age_max_ms = static_cast<std::uint64_t>(*age / 1ms);
    return {};
}

Result<void> add_selector(User& user, ByteView rules) {
    if (user.rights.size() == kGrantsMax) {
        return wrong(fmt::format("A user has at most {} selectors", kGrantsMax - 1));
    }
    const std::string confined = user.keyspace.empty() ? "" : "keyspaces=" + user.keyspace + ' ';
    user.rights.push_back(TRY(parse_grant(confined + std::string(rules))));
    return {};
}

Result<void> apply_rule(User& user, ByteView rule, ByteView salt,
                        std::span<const std::string> former_hashes) {
    if (is_about_password(rule)) {
        return change_passwords(user, rule, salt, former_hashes);
    }
    const std::string word = in_lower_case(rule);
    const auto* const limit = std::ranges::find_if(
        kLimitRules, [&word](const LimitRule& each) { return word.starts_with(each.prefix); });
    if (word == "on" || word == "off") {
        user.is_enabled = word == "on";
    } else if (word == "nopass" || word == "resetpass") {
        user.needs_no_password = word == "nopass";
        user.passwords.clear();
    } else if (word == "reset") {
        user = {.name = user.name};
    } else if (word == "clearselectors") {
        user.rights.resize(1);
    } else if (rule.starts_with('(') && rule.ends_with(')')) {
        return add_selector(user, rule.substr(1, rule.size() - 2));
    } else if (word.starts_with(kOwnKeyspaceRule)) {
        return give_keyspace(user, rule.substr(kOwnKeyspaceRule.size()));
    } else if (word == "resetkeyspace") {
        user.keyspace.clear();  // Its grants stay confined: no right may grow unasked.
    } else if (word.starts_with(kLevelRule)) {
        return give_level(user, ByteView(word).substr(kLevelRule.size()));
    } else if (word == "resetlevel") {
        user.level.reset();
        user.age_max_ms = 0;
    } else if (limit != std::end(kLimitRules)) {
        user.limits.*limit->value =
            TRY(limit_in(rule.substr(limit->prefix.size()), limit->is_size));
    } else if (!word.empty() && word != "sanitize-payload" && word != "skip-sanitize-payload") {
        return user.rights.front().apply(rule);  // Redis lists those two. RESTORE always checks.
    }
    return {};
}

}  // namespace

std::vector<std::string> UserLimits::rules() const {
    std::vector<std::string> rules;
    for (const LimitRule& each : kLimitRules) {
        if (this->*each.value != 0) {
            rules.push_back(std::string(each.prefix) + std::to_string(this->*each.value));
        }
    }
    return rules;
}

std::string User::level_text() const {
    return level == model::Level::kBounded ? fmt::format("bounded:{}ms", age_max_ms)
                                           : std::string(level ? name_of(*level) : "");
}

std::vector<std::string> User::rules() const {
    std::vector<std::string> rules = limits.rules();
    rules.emplace(rules.begin(), is_enabled ? "on" : "off");
    if (needs_no_password) {
        rules.emplace_back("nopass");
    }
    for (const std::string& each : passwords) {
        rules.push_back('#' + each);
    }
    if (level) {
        rules.push_back(std::string(kLevelRule) + level_text());
    }
    if (!keyspace.empty()) {
        rules.push_back(std::string(kOwnKeyspaceRule) + keyspace);
    }
    const auto text_of = [this](const Grant& grant) {
        const bool is_widened = !keyspace.empty() && grant.covers_all_keyspaces();
        return (is_widened ? "allkeyspaces " : "") + grant.text();
    };
    const std::string first = text_of(rights.front());
    for (const ByteView each : split(first, ' ')) {
        rules.emplace_back(each);
    }
    for (const Grant& each : std::span(rights).subspan(1)) {
        rules.push_back('(' + text_of(each) + ')');
    }
    return rules;
}

bool is_user_name(ByteView name) {
    return !name.empty() && name.size() <= kUserNameBytesMax &&
           std::ranges::all_of(name, [](char c) { return c > ' ' && c <= '~' && c != ':'; });
}

Result<std::vector<std::string>> rules_in(std::span<const ByteView> words) {
    std::vector<std::string> rules;
    bool is_open = false;
    std::size_t bytes = 0;
    std::size_t passwords = 0;
    for (const ByteView word : words) {
        (is_open ? rules.back().append(" ") : rules.emplace_back()).append(word);
        is_open = rules.back().starts_with('(') && !word.ends_with(')');
        bytes += word.size();
        passwords += is_about_password(word) ? 1 : 0;
        if (rules.size() > kRulesMax || bytes > kUserBytesMax || passwords > 2 * kPasswordsMax) {
            return wrong(
                fmt::format("ERR ACL SETUSER takes at most {} rules of {} bytes in all, "
                            "and {} about passwords",
                            kRulesMax, kUserBytesMax, 2 * kPasswordsMax));
        }
    }
    return is_open ? wrong("ERR Unmatched parenthesis in an ACL selector")
                   : Result<std::vector<std::string>>(std::move(rules));
}

std::vector<std::string> commands_named(std::span<const std::string> rules) {
    std::vector<std::string> names;
    for (const ByteView rule : rules) {
        const bool is_grant = rule.starts_with('(') && rule.ends_with(')');
        for (const ByteView word :
             is_grant ? split(rule.substr(1, rule.size() - 2), ' ') : std::vector{rule}) {
            if (word.size() > 1 && (word[0] == '+' || word[0] == '-') && word[1] != '@') {
                names.push_back(in_lower_case(word.substr(1)));
            }
        }
    }
    return names;
}

std::string redacted(ByteView rule) {
    // A selector takes no password, but an admin may have typed one there.
    for (std::size_t i = 0; i < rule.size(); ++i) {
        if ((i == 0 || rule[i - 1] == ' ' || rule[i - 1] == '(') &&
            is_about_password(rule.substr(i))) {
            return std::string(rule.substr(0, i + 1)) + "***";
        }
    }
    return std::string(rule);
}

Result<User> with_rules(User user, std::span<const std::string> rules, ByteView salt) {
    const std::vector<std::string> former = user.passwords;
    for (std::size_t i = 0; i < rules.size(); ++i) {
        if (const auto done =
                apply_rule(user, rules[i], std::string(salt) + std::to_string(i), former);
            !done) {
            return wrong(fmt::format("ERR Error in ACL SETUSER modifier '{}': {}",
                                     redacted(rules[i]).substr(0, kRuleShownMax),
                                     done.error().detail));
        }
    }
    if (!user.keyspace.empty() && std::ranges::none_of(user.rights, [&user](const Grant& each) {
            return each.covers(user.keyspace);
        })) {
        return wrong(
            fmt::format("ERR the user's rules would not hold in its own keyspace; add "
                        "keyspaces={}, or resetkeyspace",
                        user.keyspace));
    }
    if (to_setting(user).size() > kUserBytesMax) {
        return wrong(fmt::format("ERR the rules of a user take at most {} bytes", kUserBytesMax));
    }
    return user;
}

std::string to_setting(const User& user) {
    std::string text;
    for (const std::string& rule : user.rules()) {
        text += rule + '\n';
    }
    return text;
}

User user_from_setting(ByteView name, ByteView text) {
    User user{.name = std::string(name)};
    for (const ByteView rule : split(text, '\n')) {
        const bool is_slow = is_about_password(rule) && !rule.starts_with("#argon2id:");
        if (is_slow || !apply_rule(user, rule, {}, {})) {
            return {.name = std::string(name)};
        }
    }
    return user;
}

User open_user() {
    return user_from_setting(kDefaultUser, "on\nnopass\n~*\n&*\n+@all");
}

model::SettingChange first_user(ByteView password, ByteView salt) {
    User user = open_user();
    user.needs_no_password = false;
    user.passwords = {hash_password(digest_of_password(password), salt)};
    return {.name = std::string(kUserSetting) + user.name, .text = to_setting(user)};
}

}  // namespace distkv::access
