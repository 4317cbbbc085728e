#include "resp/rights.h"

#include "resp/handlers/handlers.h"
#include "resp/session.h"

namespace distkv::resp {

using service::AuditEntry;

namespace {

// A stranger that stays silent for this long is disconnected.
constexpr Duration kStrangerSilenceMax = std::chrono::seconds(10);

bool is_for_strangers(const Command& command) {
    return command.name == "auth" || command.name == "hello" || command.name == "quit" ||
           command.name == "reset";
}

// Whether the command changes how later commands run. A client may have sent those already. If this
// one is refused for a temporary reason, they would run outside their transaction or in another
// keyspace, so the connection is closed instead.
bool governs_later_commands(const Command& command) {
    return is_among(command.name, "multi begin watch select consistency session");
}

Result<void> log_in_by_connection(RespService& service, Connection& client) {
    if (!client.login) {
        if (client.needs_login) {
            return fail(Errc::kNotFound, "Authentication required, since a login has failed.");
        }
        log_in(service, client,
               TRY(service.logins().by_connection(client.certified_name, client.peer,
                                                  client.certified_keys)));
    }
    return {};
}

Result<void> refuse_stranger(const Error& why) {
    return refuse(why.code == Errc::kNotFound ? "NOAUTH " + why.detail : error_text(why, false));
}

bool keeps_subscriptions(Connection& client) {
    constexpr ByteView kSubscribing[] = {"subscribe", "psubscribe", "ssubscribe"};
    if (client.subscribed.empty()) {
        return true;
    }
    commands::Permit there(client.login.user().rights, client.subscribed.keyspace);
    for (std::size_t kind = 0; kind < Subscriptions::kKinds; ++kind) {
        for (const ByteView name : client.subscribed.names.at(kind)) {
            const ByteView words[] = {kSubscribing[kind], name};
            if (there.check(command_table(), *command_table().find(words[0]), words)) {
                return false;
            }
        }
    }
    return true;
}

void renew_permit(Connection& client) {
    client.rights_version = client.login.rights_version();
    client.permit =
        commands::Permit(client.login.user().rights, client.keyspace_name(), client.own_keyspace);
}

void leave_keyspace(Connection& client) {
    client.closing = client.closing || client.is_tied_to_keyspace();
    client.keyspace.reset();
}

// A connection in database 0 stays in database 0, which may be another keyspace for its new user.
void take_own_keyspace(Connection& client) {
    if (has_lost_own_keyspace(client) && client.database == "0") {
        leave_keyspace(client);
    }
    client.own_keyspace = client.login.user().keyspace;
}

// Applies new rights to what the client has already begun: its transaction, subscriptions,
// tracking, MONITOR and blocked command.
void judge_again(RespService& service, Connection& client) {
    renew_permit(client);
    client.fail_transaction("The rights of its user have changed");
    const ByteView tracking[] = {"client", "tracking", "on"};
    if (!keeps_subscriptions(client) ||
        (client.tracked &&
         client.permit.check(command_table(), *command_table().row_for(tracking), tracking))) {
        client.hang_up();
    }
    if (const ByteView monitor[] = {"monitor"};
        service.sessions().monitors.contains(client.id) &&
        client.permit.check(command_table(), *command_table().row_for(monitor), monitor)) {
        stop_monitoring(service, client);
        client.hang_up();
    }
    const Turn* const blocked = client.blocked_in;
    Waiters::Waiter* const waiter = service.waiters().find(client.id);
    if (waiter != nullptr &&
        client.permit.check(command_table(), blocked->command, blocked->words)) {
        // Closing the connection at once could lose an element that its attempt is just taking.
        waiter->release(Waiters::Waiter::Release::kClientIsGone);
    }
}

}  // namespace

std::string deny(RespService& service, const Connection& client, const commands::Denial& denial) {
    const std::string& user = client.login.user().name;
    service.audit().note({AuditEntry::kRefusal, user, client.peer,
                          std::string(denial.reason_name()), denial.object});
    return "NOPERM User " + user + " " + denial.text();
}

Result<void> recognise(RespService& service, Connection& client) {
    const Result<void> known = log_in_by_connection(service, client);
    return known ? known : refuse_stranger(known.error());
}

void start_afresh(RespService& service, Connection& client) {
    client.login = {};
    const bool may_be_somebody = !client.certified_name.empty() || service.users().is_open();
    if (!may_be_somebody || !recognise(service, client)) {
        log_in(service, client, {});
    }
}

Result<void> check_rights(RespService& service, Connection& client, const Command& command,
                          wire::RespArguments words) {
    if (is_for_strangers(command)) {
        return {};
    }
    Result<void> allowed = log_in_by_connection(service, client);
    if (!allowed) {
        client.closing = allowed.error().code == Errc::kRetry && governs_later_commands(command);
        allowed = refuse_stranger(allowed.error());
    } else if (const auto denial = client.permit.check(command_table(), command, words)) {
        allowed = refuse(deny(service, client, *denial));
    }
    return allowed;
}

void enter_keyspace(Connection& client, service::Keyspace keyspace,
                    std::optional<std::uint64_t> number) {
    for (std::uint64_t each = 0; !number && each < service::kDatabases; ++each) {
        if (keyspace.name == service::database_name(each, client.login.user())) {
            number = each;
        }
    }
    client.database = number ? std::to_string(*number) : keyspace.name;
    client.choice = Connection::Choice::kMade;
    client.selected.insert(keyspace.id);
    client.keyspace = std::move(keyspace);
    renew_permit(client);
}

void note_refused_select(Connection& client) {
    if (client.choice != Connection::Choice::kMade) {
        leave_keyspace(client);
        client.choice = Connection::Choice::kRefused;
    }
}

void note_refused_login(RespService& service, Connection& client, ByteView user) {
    const bool is_anybody =
        !client.login || (client.login.user().name == access::kDefaultUser &&
                          client.login.proof() == service::Account::kNoPassword);
    if (is_anybody && client.choice != Connection::Choice::kMade && user != access::kDefaultUser) {
        client.closing = client.closing || client.is_tied_to_keyspace();
        client.needs_login = true;
        log_in(service, client, {});
    }
}

bool has_lost_own_keyspace(const Connection& client) {
    return client.own_keyspace != client.login.user().keyspace;
}

void log_in(RespService& service, Connection& client, service::Login login) {
    client.login = std::move(login);
    if (client.login) {
        take_own_keyspace(client);
        judge_again(service, client);
    }
    client.on_login(client.login ? std::chrono::seconds(client.login.user().limits.idle_seconds)
                                 : kStrangerSilenceMax);
}

void apply_user_change(RespService& service, Connection& client) {
    if (!client.login || client.changes_users) {
        return;
    }
    if (!client.login.is_valid() || has_lost_own_keyspace(client)) {
        // The session may still run commands until it next waits, so it gets no rights.
        client.permit = commands::Permit({}, {});
        client.hang_up();
        return;
    }
    if (client.rights_version != client.login.rights_version()) {
        judge_again(service, client);
    }
    client.on_login(std::chrono::seconds(client.login.user().limits.idle_seconds));
}

void apply_user_changes(RespService& service) {
    for (const auto& [id, session] : service.sessions().by_id) {
        apply_user_change(service, session->client());
    }
}

}  // namespace distkv::resp
