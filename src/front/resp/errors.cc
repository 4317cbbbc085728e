#include "resp/errors.h"

#include "resp/answer.h"

namespace distkv::resp {
namespace {

// "WRONGTYPE Operation ...": a word of capitals, then more.
bool begins_with_code(std::string_view text) {
    const std::size_t blank = text.find(' ');
    return blank != 0 && blank != std::string_view::npos &&
           std::ranges::all_of(text.substr(0, blank),
                               [](char each) { return each >= 'A' && each <= 'Z'; });
}

}  // namespace

std::string error_text(const Error& error, bool writes) {
    switch (error.code) {
        case Errc::kInvalid:
        case Errc::kOrphaned:
        case Errc::kSessionLost:
            return begins_with_code(error.detail) ? error.detail : "ERR " + error.detail;
        case Errc::kNotFound:
            return "ERR " + error.detail;
        case Errc::kRedirect:
            if (!writes) {
                return "LAGGING nothing happened, the nearest region lags: " + error.detail;
            }
            [[fallthrough]];
        case Errc::kRetry:
            return "TRYAGAIN nothing happened, try again later: " + error.detail;
        case Errc::kUnknown:
            return writes ? "UNKNOWN whether the write has happened: " + error.detail +
                                "; only a harmless write, or one with an idempotency key, is safe "
                                "to repeat"
                          : "TRYAGAIN the read was not answered: " + error.detail;
        case Errc::kFull:
            return begins_with_code(error.detail)
                       ? error.detail
                       : "OOM nothing happened, there is no room for writes: " + error.detail;
        case Errc::kCorrupt:
            break;
    }
    return "ERR the stored data is corrupt: " + error.detail;
}

namespace {

// If a failover has lost something that the connection has written or read, returns the LOST error,
// and moves the session back to what was kept.
std::optional<Error> take_loss(RespService& service, Connection& client) {
    model::SessionToken session = client.token();
    const model::Losses& losses = service.cluster().losses();
    if (!client.keyspace || client.cleared() >= losses.latest) {
        return std::nullopt;
    }
    const auto lost = losses.check(session, client.keyspace->name);
    if (!lost) {
        return std::nullopt;
    }
    client.at_stake = session;
    client.seen = session.seen;
    client.written = {};
    client.last_message = {};  // The message may be lost, and listeners must not wait for it.
    return model::lost_in_failover(*lost);
}

// The cluster knows a dropped keyspace only by its id, but the connection still has its name.
void note_if_dropped(RespService& service, Connection& client, Error& error) {
    const service::Keyspace& chosen = *client.keyspace;
    const auto now = service.cluster().topology().find_keyspace(chosen.name);
    if (now ? now->id == chosen.id : now.error().code != Errc::kNotFound) {
        return;
    }
    error.detail = "there is no keyspace '" + chosen.name + "' any more" +
                   (now ? "; a new one has its name, so select it or connect again" : "");
    // A program that has only a URL cannot select its keyspace again after that has been dropped
    // and restored. Its pool must get a new connection.
    client.closing = client.closing || client.database != chosen.name;
}

}  // namespace

bool tells_loss(Turn& turn) {
    Connection& client = turn.client;
    const model::Losses& losses = turn.service.cluster().losses();
    if (client.at_stake.checked >= losses.latest || turn.command.name == "info" ||
        turn.command.has_secrets || only_asks_reactors(turn.command) || !keyspace_of(turn) ||
        client.cleared() == losses.latest) {
        return false;
    }
    client.at_stake.checked = losses.checked_for(client.token());
    const auto lost = take_loss(turn.service, client);
    client.no_loss_up_to = {losses.latest, client.keyspace->id};
    if (!lost) {
        return false;
    }
    if (turn.command.name == "exec") {
        client.transaction.reset();
        client.watched.clear();
    }
    if (turn.command.name == "commit") {
        client.open.reset();
    } else if (client.open || turn.command.name == "begin") {
        (client.open ? *client.open : client.open.emplace()).fail(lost->detail);
    }
    turn.out.error(lost->detail);
    return true;
}

void note_failure(RespService& service, Connection& client, Error& error) {
    if (model::is_lost_in_failover(error)) {
        error = take_loss(service, client).value_or(error);
    } else if (error.code == Errc::kNotFound && client.keyspace) {
        note_if_dropped(service, client, error);
    }
}

void say_failure(Turn& turn, Error error, bool writes) {
    note_failure(turn.service, turn.client, error);
    turn.out.error(error_text(error, writes));
}

}  // namespace distkv::resp
