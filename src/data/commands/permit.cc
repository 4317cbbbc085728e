#include "commands/permit.h"

#include "commands/words.h"

namespace distkv::commands {

using access::category;
using access::Grant;
using access::KeyUse;
using wire::RespArguments;
using Reason = Denial::Reason;

namespace {

// A command that writes needs to write its keys, and one that reads needs to read them, except:
struct KeyUses {
    KeyUse first;
    KeyUse others;
    ByteView names;
};
constexpr KeyUses kKeyUses[] = {
    {KeyUse::kLook, KeyUse::kLook,
     "exists hexists hlen hstrlen llen memory|usage object|encoding object|freq object|idletime "
     "object|refcount scard sismember strlen touch type watch xlen zcard"},
    {KeyUse::kReadWrite, KeyUse::kReadWrite,
     "bitfield blmpop blpop brpop bzmpop bzpopmax bzpopmin decr decrby eval evalsha fcall getdel "
     "getex getset hgetdel hgetex hincrby hincrbyfloat incr incrby incrbyfloat lmpop lpop rpop "
     "setbit spop xautoclaim xclaim xreadgroup zincrby zmpop zpopmax zpopmin"},
    // A conditional delete reveals the value, so it also needs the right to read.
    {KeyUse::kReadWrite, KeyUse::kReadWrite, "delex delifeq"},
    {KeyUse::kReadWrite, KeyUse::kReadWrite, "reservation|stock reserve sequence"},
    {KeyUse::kReadWrite, KeyUse::kWrite, "blmove brpoplpush lmove rename renamenx rpoplpush smove"},
    {KeyUse::kReadWrite, KeyUse::kRead, "pfmerge"},
    {KeyUse::kRead, KeyUse::kWrite, "copy georadius georadiusbymember sort"},
    {KeyUse::kWrite, KeyUse::kRead,
     "bitop geosearchstore sdiffstore sinterstore sunionstore zdiffstore zinterstore zrangestore "
     "zunionstore"},
};

// Every user may log in and disconnect. WITH only sets a level; the command behind it is checked.
constexpr ByteView kAlwaysAllowed = "auth hello quit reset with";

// These reach beyond one keyspace.
constexpr ByteView kOfAllKeyspaces =
    "client|pause client|unpause flushall function|delete function|flush function|load "
    "function|restore monitor shutdown";

bool has_keys(const CommandFacts& command) {
    return command.keys.first != 0 || command.keys.find != nullptr;
}

// Whether the command needs rights in the selected keyspace. The others are allowed even in a
// keyspace that is closed to the user, so that a client can finish its handshake and send SELECT.
bool works_in_keyspace(const CommandFacts& command) {
    return has_keys(command) || (command.flags & (flag::kReadonly | flag::kWrite)) != 0 ||
           (command.group == "pubsub" && !command.name.ends_with("unsubscribe")) ||
           command.name == "config|set" || command.name == "memory|stats";
}

bool sorts_by_other_keys(RespArguments words) {
    for (std::size_t i = 2; i + 1 < words.size(); ++i) {
        if ((says(words[i], "BY") || says(words[i], "GET")) && words[i + 1].contains('*')) {
            return true;
        }
    }
    return false;
}

std::optional<Denial> check_channels(const Grant& grant, ByteView name, RespArguments words) {
    const std::size_t count = name.ends_with("publish")       ? 1
                              : name.ends_with("unsubscribe") ? 0
                              : name.ends_with("subscribe")   ? words.size() - 1
                                                              : 0;
    for (const ByteView channel : words.subspan(1, count)) {
        if (!grant.allows_channel(channel, name == "psubscribe")) {
            return Denial{Reason::kChannel, std::string(channel)};
        }
    }
    return std::nullopt;
}

std::optional<Denial> check_keys(const Grant& grant, const CommandFacts& command, KeyUses uses,
                                 RespArguments words) {
    const ByteView name = command.name;
    if (name == "set" &&
        (has_word(words.subspan(3), "GET") || has_word(words.subspan(3), "IFEQ"))) {
        uses.first = KeyUse::kReadWrite;
    } else if (name == "bitfield" && !has_word(words.subspan(2), "SET") &&
               !has_word(words.subspan(2), "INCRBY")) {
        uses.first = KeyUse::kRead;
    }
    for (const ByteView key : command.keys.in(words)) {
        if (!grant.allows_key(key, std::exchange(uses.first, uses.others))) {
            return Denial{Reason::kKey, std::string(key)};
        }
    }
    const bool reads_any = name == "index" || name == "monitor" ||
                           (name.starts_with("sort") && sorts_by_other_keys(words));
    const bool lacks_all = name.starts_with("flush")
                               ? !grant.allows_all_keys(KeyUse::kWrite)
                               : reads_any && !grant.allows_all_keys(KeyUse::kRead);
    return lacks_all ? std::optional(Denial{Reason::kKey, "*"}) : std::nullopt;
}

}  // namespace

ByteView Denial::reason_name() const {
    constexpr ByteView kReasons[] = {"command", "key", "channel", "keyspace"};
    return kReasons[std::to_underlying(reason)];
}

std::string Denial::text() const {
    if (object == "*" && (reason == Reason::kKey || reason == Reason::kKeyspace)) {
        return fmt::format("has no permissions to access all {}s, which this needs", reason_name());
    }
    return fmt::format("has no permissions to {} the {} {}",
                       reason == Reason::kCommand ? "run" : "access", commands::in_quotes(object),
                       reason_name());
}

access::Categories categories_of(const CommandFacts& command) {
    const auto flagged = [&command](unsigned bit, ByteView name) {
        return (command.flags & bit) != 0 ? category(name) : 0;
    };
    const ByteView name = command.name;
    const ByteView group = command.group;
    access::Categories all = flagged(flag::kBlocking, "blocking") |
                             category((command.flags & flag::kFast) != 0 ? "fast" : "slow");
    // A script is judged by the commands that it runs.
    if (group != "pubsub" && (group != "scripting" || !has_keys(command))) {
        all |= flagged(flag::kWrite, "write") | flagged(flag::kReadonly, "read");
    }
    if ((command.flags & flag::kAdmin) != 0 || is_among(name, "lastsave role")) {
        all |= category("admin") | category("dangerous");
    }
    if (is_among(name, "delmatch flushall flushdb info keys restore sort sort_ro")) {
        all |= category("dangerous");
    }
    if (name.starts_with("sort")) {
        return all | category("set") | category("sortedset") | category("list");
    }
    return all |
           category(is_among(name, "asking wait waitaof with") || name.starts_with("command")
                        ? "connection"
                    : group == "generic" || is_among(name, "dbsize flushall flushdb") ? "keyspace"
                    : group == "sorted-set"                                           ? "sortedset"
                    : group == "transactions" ? "transaction"
                                              : group);
}

bool may_show(const access::Rights& rights, const CommandFacts& command, ByteView keyspace,
              ByteView key) {
    return std::ranges::any_of(rights, [&](const Grant& grant) {
        return grant.covers(keyspace) && grant.allows_key(key, KeyUse::kRead) &&
               grant.allows_command(command.name, categories_of(command));
    });
}

Permit::Permit(const access::Rights& rights, ByteView keyspace, ByteView own_keyspace)
    : is_unlimited_(std::ranges::any_of(rights, &Grant::allows_everything)) {
    if (!is_unlimited_) {
        rights_ = rights;
        keyspace_ = keyspace;
        own_keyspace_ = own_keyspace;
    }
}

const std::string& Permit::for_scripts() {
    if (!is_unlimited_ && for_scripts_.empty()) {
        access::Rights here;
        for (const Grant& grant : rights_) {
            if (grant.covers(keyspace_)) {
                CHECK(here.emplace_back(grant).apply("allkeyspaces").has_value());
            }
        }
        for_scripts_ = access::to_text(here) + '\n';  // Never empty: that would allow everything.
    }
    return for_scripts_;
}

Permit Permit::of_script(ByteView rights) {
    return rights.empty() ? Permit()
                          : Permit(access::parse_rights(rights).value_or(access::Rights()), {});
}

ByteView Permit::reach_of(const CommandFacts& command) const {
    if (command.name == "flushall" && !own_keyspace_.empty()) {
        return own_keyspace_;
    }
    if (is_among(command.name, kOfAllKeyspaces)) {
        return "*";
    }
    return works_in_keyspace(command) ? ByteView(keyspace_) : ByteView();
}

Permit::Ruling Permit::rule_on(const CommandFacts& command) const {
    const KeyUse usual = (command.flags & flag::kWrite) != 0 ? KeyUse::kWrite : KeyUse::kRead;
    Ruling ruling{.is_known = true, .first_use = usual, .other_use = usual};
    for (const KeyUses& each : kKeyUses) {
        if (is_among(command.name, each.names)) {
            ruling.first_use = each.first;
            ruling.other_use = each.others;
        }
    }
    const access::Categories categories = categories_of(command);
    const ByteView reach = reach_of(command);
    for (std::size_t i = 0; i < rights_.size(); ++i) {
        const Grant& grant = rights_[i];
        const bool is_here =
            reach == "*" ? grant.covers_all_keyspaces() : reach.empty() || grant.covers(reach);
        if (is_among(command.name, kAlwaysAllowed) ||
            (is_here && grant.allows_command(command.name, categories))) {
            ruling.grants |= static_cast<std::uint16_t>(1U << i);
        }
    }
    const KeyWords& keys = command.keys;
    if (ruling.grants != 0 && keys.first == 1 && keys.last == 1 && keys.find == nullptr &&
        (command.flags & flag::kAnyKeys) == 0 && command.group != "pubsub") {
        ruling.plain_grant = static_cast<std::uint8_t>(std::countr_zero(ruling.grants));
        // A longer SET may have the option GET, which needs the right to read.
        ruling.plain_words_max = command.name == "set" ? 3 : UINT8_MAX;
    }
    return ruling;
}

std::optional<Denial> Permit::judge(std::size_t index, const CommandFacts& command,
                                    RespArguments words) {
    rulings_.resize(std::max(rulings_.size(), index + 1));
    Ruling& ruling = rulings_[index];
    if (!ruling.is_known) {
        ruling = rule_on(command);
    }
    std::optional<Denial> denial;
    for (std::size_t i = 0; i < rights_.size(); ++i) {
        if ((ruling.grants >> i & 1U) != 0) {
            denial = command.group == "pubsub"
                         ? check_channels(rights_[i], command.name, words)
                         : check_keys(rights_[i], command, {ruling.first_use, ruling.other_use, {}},
                                      words);
            if (!denial) {
                return std::nullopt;
            }
        }
    }
    if (denial) {
        return denial;
    }
    const bool has_command = std::ranges::any_of(rights_, [&command](const Grant& grant) {
        return grant.allows_command(command.name, categories_of(command));
    });
    if (!has_command) {
        return Denial{Reason::kCommand, std::string(command.name)};
    }
    return Denial{Reason::kKeyspace, std::string(reach_of(command))};
}

}  // namespace distkv::commands
