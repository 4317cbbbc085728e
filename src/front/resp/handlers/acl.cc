// ACL and its subcommands. Users belong to the whole cluster; the log belongs to this node.

#include "commands/gate.h"
#include "resp/handlers/handlers.h"
#include "resp/rights.h"

namespace distkv::resp::answer {

using access::User;
using service::AuditEntry;

namespace {

void say_grant(wire::RespWriter& out, const access::Grant& grant) {
    say_values(out, "commands", grant.commands_text(), "keys", grant.keys_text());
    say_values(out, "channels", grant.channels_text());
    say_values(out, "keyspaces",
               grant.covers_all_keyspaces() ? "allkeyspaces" : grant.keyspaces_text());
}

std::string with_blanks(const std::vector<std::string>& words) {
    return std::ranges::to<std::string>(std::views::join_with(words, ' '));
}

// Rules may also name Redis commands that DistKV lacks, so that an existing ACL can be copied.
bool is_known_to_rules(ByteView name) {
    return command_table().find(name) != nullptr || commands::is_not_built(name) ||
           name == "admin" || name == access::kMonitor || name == access::kKeyspaceAdmin ||
           name == access::kClusterAdmin;
}

Task<Result<void>> set_user(Turn& turn) {
    const std::string name(turn.words[2]);
    if (!access::is_user_name(name)) {
        co_return refuse("ERR A user's name has 1 to 64 printable characters, and no blank or ':'");
    }
    std::vector<std::string> rules = CO_TRY(access::rules_in(turn.words.subspan(3)));
    for (const std::string& command : access::commands_named(rules)) {
        if (!is_known_to_rules(command)) {
            co_return refuse(
                "ERR Error in ACL SETUSER modifier {}: Unknown command or category name in ACL{}",
                commands::in_quotes(command),
                command.starts_with("select|") ? "; use keyspaces=default,db1" : "");
        }
    }
    std::string act = name;
    for (const std::string& rule : rules) {
        act += ' ' + access::redacted(rule);
    }
    const Result<void> done = co_await turn.service.users().set(
        turn.client.login, name, std::move(rules), turn.service.budget());
    // Rules that did not parse stay out of the log, since one may be a password that lacks its '>'.
    const bool were_rules = done || done.error().code == Errc::kUnknown;
    turn.service.audit().note({AuditEntry::kAct, turn.client.login.user().name, turn.client.peer,
                               "acl|setuser", were_rules ? act : name + " (failed)"});
    if (done) {  // Rules may name keys, so only the audit log has them.
        turn.service.note_change(turn.client.login.user().name, "set user: name=" + name);
    }
    co_return done;
}

// A client that changes its own user gets the reply, and stays logged in if the user is still on.
void after_change(Turn& turn, bool is_done) {
    turn.client.changes_users = false;
    const bool is_valid = is_done ? turn.client.login.renew() : turn.client.login.is_valid();
    turn.client.closing = !is_valid || has_lost_own_keyspace(turn.client);
    if (!turn.client.closing) {
        apply_user_change(turn.service, turn.client);
    }
}

void say_refusal(wire::RespWriter& out, const AuditEntry& entry, distkv::time::WallTime now) {
    const auto millis = [](distkv::time::WallTime at) {
        return distkv::time::Hlc::at(at).micros() / 1000;
    };
    out.map(10);
    say_values(out, "count", entry.count, "reason", entry.what, "context", "toplevel");
    say_values(out, "object", entry.object, "username", entry.user, "age-seconds");
    out.real(std::chrono::duration<double>(now - entry.last).count());
    say_values(out, "client-info", "addr=" + entry.peer, "entry-id", entry.id);
    say_values(out, "timestamp-created", millis(entry.first));
    say_values(out, "timestamp-last-updated", millis(entry.last));
}

}  // namespace

Task<void> acl_setuser(Turn& turn) {
    turn.client.changes_users = true;
    const Result<void> done = co_await set_user(turn);
    done ? turn.out.simple("OK") : turn.out.error(error_text(done.error(), true));
    after_change(turn, done.has_value());
}

Task<void> acl_deluser(Turn& turn) {
    std::vector<std::string> names(turn.words.begin() + 2, turn.words.end());
    if (std::ranges::count(names, access::kDefaultUser) > 0) {
        turn.out.error("ERR The 'default' user cannot be removed");
        co_return;
    }
    turn.client.changes_users = true;
    std::string change = "delete user:";
    for (const std::string& name : names) {
        change += " name=" + name;
    }
    const auto count = co_await turn.service.users().remove(turn.client.login, std::move(names),
                                                            turn.service.budget());
    if (count.value_or(0) > 0) {
        turn.service.note_change(turn.client.login.user().name, std::move(change));
    }
    count ? turn.out.integer(static_cast<std::int64_t>(*count))
          : turn.out.error(error_text(count.error(), true));
    after_change(turn, count.has_value());
}

void acl_getuser(Turn& turn) {
    const service::Account* const account = turn.service.users().find(turn.words[2]);
    if (account == nullptr) {
        turn.out.null();
        return;
    }
    const User& user = account->user;
    turn.out.map(10);
    turn.out.bulk("flags");
    turn.out.set(user.needs_no_password ? 2 : 1);
    turn.out.bulk(user.is_enabled ? "on" : "off");
    if (user.needs_no_password) {
        turn.out.bulk("nopass");
    }
    say_values(turn.out, "passwords", user.passwords);
    say_grant(turn.out, user.rights.front());
    say_values(turn.out, "limits", with_blanks(user.limits.rules()));
    say_values(turn.out, "keyspace", user.keyspace, "level", user.level_text());
    turn.out.bulk("selectors");
    turn.out.array(user.rights.size() - 1);
    for (const access::Grant& grant : std::span(user.rights).subspan(1)) {
        turn.out.map(4);
        say_grant(turn.out, grant);
    }
}

void acl_list(Turn& turn) {
    const std::vector<const User*> users = turn.service.users().all();
    turn.out.array(users.size());
    for (const User* user : users) {
        turn.out.bulk(turn.command.name == "acl|users"
                          ? user->name
                          : "user " + user->name + ' ' + with_blanks(user->rules()));
    }
}

void acl_whoami(Turn& turn) {
    turn.out.bulk(turn.client.login.user().name);
}

void acl_cat(Turn& turn) {
    if (turn.words.size() == 2) {
        say_value(turn.out, access::kCategoryNames);
        return;
    }
    const access::Categories wanted = access::category(lower_case(turn.words[2]));
    if (wanted == 0 || turn.words.size() > 3) {
        turn.out.error(wanted == 0 ? "ERR Unknown category " + in_quotes(turn.words[2])
                                   : std::string(kSyntaxError));
        return;
    }
    std::vector<ByteView> names;
    for (const Command& each : all_commands()) {
        if (!std::holds_alternative<Container>(each.how) &&
            (commands::categories_of(commands::facts_of(each)) & wanted) != 0) {
            names.push_back(each.name);
        }
    }
    say_value(turn.out, names);
}

void acl_dryrun(Turn& turn) {
    const service::Account* const account = turn.service.users().find(turn.words[2]);
    const wire::RespArguments words = turn.words.subspan(3);
    const auto command = commands::admit(command_table(), words, commands::Caller::kClient);
    if (account == nullptr || !command) {
        turn.out.error(command ? "ERR User " + in_quotes(turn.words[2]) + " not found"
                               : command.error().detail);
        return;
    }
    const User& user = account->user;
    commands::Permit permit(user.rights,
                            turn.client.database == "0" ? service::database_name(0, user)
                                                        : std::string(turn.client.keyspace_name()),
                            user.keyspace);
    const auto denial = permit.check(command_table(), **command, words);
    denial ? turn.out.bulk("User " + user.name + ' ' + denial->text()) : turn.out.simple("OK");
}

// The world's random numbers are predictable, so they are hashed with the cluster's secret key.
void acl_genpass(Turn& turn) {
    constexpr std::int64_t kBitsMax = 4096;
    const std::int64_t bits = turn.words.size() == 2 ? 256 : integer_in(turn.words[2]).value_or(0);
    if (bits < 1 || bits > kBitsMax || turn.words.size() > 3) {
        turn.out.error("ERR ACL GENPASS takes the number of bits of the password, from 1 to 4096");
        return;
    }
    const auto digits = static_cast<std::size_t>(bits + 3) / 4;
    base::Rng& rng = turn.service.world().rng();
    std::string password;
    while (password.size() < digits) {
        const std::array drawn{rng.next(), rng.next()};
        password += base::hex(turn.service.users().signer().digest(
            access::Purpose::kInternal, fmt::format("random {} {}", drawn[0], drawn[1])));
    }
    turn.out.bulk(password.substr(0, digits));
}

void acl_log(Turn& turn) {
    service::AuditLog& audit = turn.service.audit();
    if (turn.words.size() == 3 && says(turn.words[2], "RESET")) {
        audit.note({AuditEntry::kAct, turn.client.login.user().name, turn.client.peer, "acl|log",
                    "RESET"});
        turn.service.tell_all(turn.client,
                              [](RespService& there) { there.audit().forget_refusals(); });
        turn.out.simple("OK");
        return;
    }
    const std::int64_t most = turn.words.size() == 2 ? 10 : integer_in(turn.words[2]).value_or(-1);
    if (most < 0 || turn.words.size() > 3) {
        turn.out.error("ERR ACL LOG takes a number of entries, or RESET");
        return;
    }
    const auto& entries = audit.latest(AuditEntry::kRefusal);
    const std::size_t count = std::min(entries.size(), static_cast<std::size_t>(most));
    turn.out.array(count);
    for (std::size_t i = 0; i < count; ++i) {
        say_refusal(turn.out, entries[i], turn.service.world().wall_now());
    }
}

}  // namespace distkv::resp::answer
