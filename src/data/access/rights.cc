#include "access/rights.h"

namespace distkv::access {

namespace {

constexpr ByteView kKeyspacesRule = "keyspaces=";

std::unexpected<Error> bad_rule(std::string why) {
    return fail(Errc::kInvalid, std::move(why));
}

void append_rule(std::string& rules, ByteView sign, ByteView rest = {}) {
    if (!sign.empty()) {
        rules.append(rules.empty() ? "" : " ").append(sign).append(rest);
    }
}

// "config" stands for "config|set" too.
bool is_about(ByteView subject, ByteView name, Categories categories) {
    if (subject.starts_with('@')) {
        return subject == "@all" || (category(subject.substr(1)) & categories) != 0;
    }
    return name == subject || (name.starts_with(subject) && name[subject.size()] == '|');
}

}  // namespace

std::vector<ByteView> split(ByteView text, char separator) {
    std::vector<ByteView> parts;
    for (std::size_t from = 0; from < text.size();) {
        const std::size_t until = std::min(text.find(separator, from), text.size());
        if (until > from) {
            parts.push_back(text.substr(from, until - from));
        }
        from = until + 1;
    }
    return parts;
}

std::string in_lower_case(ByteView text) {
    std::string lower(text);
    for (char& each : lower) {
        each = each >= 'A' && each <= 'Z' ? static_cast<char>(each - 'A' + 'a') : each;
    }
    return lower;
}

Result<void> Grant::apply(ByteView rule) {
    constexpr std::pair<ByteView, ByteView> kAliases[] = {{"allcommands", "+@all"},
                                                          {"nocommands", "-@all"},
                                                          {"allkeys", "~*"},
                                                          {"allchannels", "&*"},
                                                          {"allkeyspaces", "keyspaces=*"}};
    if (rule.empty() || std::ranges::any_of(rule, [](unsigned char c) { return c <= ' '; })) {
        return bad_rule("Syntax error");
    }
    const std::string word = in_lower_case(rule);
    for (const auto& [alias, meaning] : kAliases) {
        if (word == alias) {
            return apply(meaning);
        }
    }
    if (word == "resetkeys") {
        keys_.clear();
        return {};
    }
    if (word == "resetchannels") {
        channels_.clear();
        return {};
    }
    switch (rule.front()) {
        case '+':
        case '-':
            return add_command(word);
        case '~':
        case '%':
            return add_keys(rule);
        case '&':
            return add_channels(rule.substr(1));
        default:
            return word.starts_with(kKeyspacesRule)
                       ? set_keyspaces(rule.substr(kKeyspacesRule.size()))
                       : bad_rule("Syntax error");
    }
}

Result<void> Grant::add_command(std::string rule) {
    const ByteView subject = ByteView(rule).substr(1);
    if (subject.empty() ||
        (subject.starts_with('@') && subject != "@all" && category(subject.substr(1)) == 0)) {
        return bad_rule("Unknown command or category name in ACL");
    }
    std::erase_if(commands_, [subject](ByteView earlier) {
        return subject == "@all" || earlier.substr(1) == subject;
    });
    commands_.push_back(std::move(rule));
    return {};
}

Result<void> Grant::add_keys(ByteView rule) {
    const std::size_t tilde = rule.find('~');
    const std::string letters = tilde == 0 ? "%rw" : in_lower_case(rule.substr(0, tilde));
    if (tilde == ByteView::npos || letters.size() < 2 ||
        letters.find_first_not_of("rw", 1) != ByteView::npos) {
        return bad_rule("Syntax error");
    }
    const ByteView glob = rule.substr(tilde + 1);
    const unsigned use = (letters.contains('r') ? 1U : 0U) | (letters.contains('w') ? 2U : 0U);
    if (tilde == 0 && glob == "*") {
        keys_.clear();
    } else if (allows_all_keys(KeyUse::kReadWrite)) {
        return bad_rule(
            "The user has all keys, so this pattern has no effect; put resetkeys first");
    }
    auto same = std::ranges::find(keys_, glob, &KeyPattern::glob);
    if (same == keys_.end()) {
        const bool is_prefix =
            glob.ends_with('*') && glob.find_first_of("*?[\\") + 1 == glob.size();
        same = keys_.insert(same, {std::string(glob), KeyUse::kLook, is_prefix});
    }
    same->use = static_cast<KeyUse>(std::to_underlying(same->use) | use);
    if (allows_all_keys(KeyUse::kReadWrite)) {
        keys_ = {{"*", KeyUse::kReadWrite, true}};  // So that text() can be applied again.
    }
    return {};
}

Result<void> Grant::add_channels(ByteView glob) {
    if (glob == "*") {
        channels_.clear();
    } else if (allows_channel("*", true)) {
        return bad_rule(
            "The user has all channels, so this pattern has no effect; put resetchannels first");
    }
    if (std::ranges::count(channels_, glob) == 0) {
        channels_.emplace_back(glob);
    }
    return {};
}

Result<void> Grant::set_keyspaces(ByteView list) {
    const std::vector<ByteView> globs = split(list, ',');
    if (globs.empty()) {
        return bad_rule("Name at least one keyspace, as in keyspaces=shop,cache-*");
    }
    keyspaces_.assign(globs.begin(),
                      std::ranges::count(globs, "*") > 0 ? globs.begin() : globs.end());
    return {};
}

bool Grant::allows_command(ByteView name, Categories categories) const {
    const auto last = std::find_if(commands_.rbegin(), commands_.rend(), [&](ByteView rule) {
        return is_about(rule.substr(1), name, categories);
    });
    return last->front() == '+';  // The first rule is about all commands.
}

bool Grant::allows_all_keys(KeyUse use) const {
    return std::ranges::any_of(
        keys_, [use](const KeyPattern& each) { return each.glob == "*" && each.allows(use); });
}

bool Grant::allows_channel(ByteView channel, bool is_pattern) const {
    return std::ranges::any_of(channels_, [&](ByteView glob) {
        return glob == "*" || (is_pattern ? glob == channel : base::matches(glob, channel));
    });
}

bool Grant::covers(ByteView keyspace) const {
    return keyspaces_.empty() || std::ranges::any_of(keyspaces_, [keyspace](ByteView glob) {
               return base::matches(glob, keyspace);
           });
}

bool Grant::allows_everything() const {
    return commands_text() == "+@all" && allows_all_keys(KeyUse::kReadWrite) &&
           allows_channel("*", true) && covers_all_keyspaces();
}

std::string Grant::commands_text() const {
    std::string rules;
    for (const std::string& each : commands_) {
        append_rule(rules, each);
    }
    return rules;
}

std::string Grant::keys_text() const {
    constexpr ByteView kSigns[] = {"", "%R~", "%W~", "~"};
    std::string rules;
    for (const KeyPattern& each : keys_) {
        append_rule(rules, kSigns[std::to_underlying(each.use)], each.glob);
    }
    return rules;
}

std::string Grant::channels_text() const {
    std::string rules;
    for (const std::string& each : channels_) {
        append_rule(rules, "&", each);
    }
    return rules;
}

std::string Grant::keyspaces_text() const {
    std::string rule;
    for (const std::string& each : keyspaces_) {
        rule.append(rule.empty() ? kKeyspacesRule : ",").append(each);
    }
    return rule;
}

std::string Grant::text() const {
    std::string rules = keyspaces_text();
    append_rule(rules, keys_text());
    append_rule(rules, allows_channel("*", true) ? "" : "resetchannels");  // As Redis lists it.
    append_rule(rules, channels_text());
    append_rule(rules, commands_text());
    return rules;
}

Result<Grant> parse_grant(ByteView rules) {
    Grant grant;
    for (const ByteView rule : split(rules, ' ')) {
        TRY(grant.apply(rule));
    }
    return grant;
}

std::string to_text(std::span<const Grant> rights) {
    std::string text;
    for (const Grant& grant : rights) {
        text += grant.text() + '\n';
    }
    return text;
}

Result<Rights> parse_rights(ByteView text) {
    Rights rights;
    for (const ByteView line : split(text, '\n')) {
        rights.push_back(TRY(parse_grant(line)));
    }
    return rights.size() <= kGrantsMax ? Result<Rights>(std::move(rights))
                                       : bad_rule("Too many selectors");
}

}  // namespace distkv::access
