// Who a connection is, and what it may do. Every command of a client passes admit() here.
#pragma once

#include "commands/gate.h"
#include "resp/command_table.h"

namespace distkv::resp {

// The part of admit() for a stranger, or a user with limited rights.
Result<void> check_rights(RespService& service, Connection& client, const Command& command,
                          wire::RespArguments words);

// The gate for the commands of a connection: checks the words (commands/gate.h), and then the
// client's rights. The common case, a user whose rights allow the command outright, is inline.
inline Result<const Command*> admit(RespService& service, Connection& client,
                                    wire::RespArguments words) {
    using commands::Caller;
    const Caller caller = client.transaction             ? Caller::kTransaction
                          : client.is_resp2_subscriber() ? Caller::kSubscriber
                                                         : Caller::kClient;
    const commands::Table<Command>& table = command_table();
    Result<const Command*> command = commands::admit(table, words, caller);
    if (command &&
        !(client.login && client.permit.allows_at_once(
                              static_cast<std::size_t>(*command - table.all().data()), words))) {
        TRY(check_rights(service, client, **command, words));
    }
    return command;
}

// An empty login logs the client out.
void log_in(RespService& service, Connection& client, service::Login login);

// Logs a stranger in if it needs no password. kInvalid has the text for the client.
Result<void> recognise(RespService& service, Connection& client);

// Resets the client to its identity before any AUTH; that may be a stranger.
void start_afresh(RespService& service, Connection& client);

// Makes that the keyspace of a client that has logged in. `number` is the database number by which
// the client has chosen it, if it has.
void enter_keyspace(Connection& client, service::Keyspace keyspace,
                    std::optional<std::uint64_t> number = {});

// Libraries send the database of their URL as a SELECT when they connect, and some carry on if it
// is refused. Data that was meant for a pinned keyspace would then be written to `default`. So if a
// connection has done nothing yet, a refused SELECT leaves it without a keyspace until another
// SELECT succeeds.
void note_refused_select(Connection& client);

// Some clients go on after a failed login too. If `default` needs no password, they would work as
// that user, and in its keyspace. So a client that begins by trying to be another user is no longer
// taken for `default`, until it logs in.
void note_refused_login(RespService& service, Connection& client, ByteView user);

// Whether the user's own keyspace has changed since the client logged in. The connection is then
// closed, because it may have begun work in the old one.
bool has_lost_own_keyspace(const Connection& client);

// Ends whatever connections may no longer do, after the users have changed.
void apply_user_changes(RespService& service);
void apply_user_change(RespService& service, Connection& client);

// Notes the refusal in the audit log, and returns the text for the client.
std::string deny(RespService& service, const Connection& client, const commands::Denial& denial);

}  // namespace distkv::resp
