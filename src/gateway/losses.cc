#include "gateway/losses.h"

#include <utility>

#include "gateway/answer.h"
#include "gateway/error_text.h"

namespace distkv::gateway {

bool tells_loss(Turn& turn, const Command& command) {
    Connection& client = turn.client;
    const model::Losses& losses = turn.service.cluster().losses();
    if (client.at_stake.checked >= losses.latest || command.name == "info" || !keyspace_of(turn) ||
        client.cleared() == losses.latest) {
        return false;
    }
    client.at_stake.checked = losses.checked_for(client.token());
    const auto lost = take_loss(turn.service, client, client.token());
    client.no_loss_up_to = {losses.latest, client.keyspace->id};
    if (!lost) {
        return false;
    }
    if (command.name == "exec") {
        client.transaction.reset();
        client.watched.clear();
    }
    turn.out.error(lost->detail);
    return true;
}

std::optional<base::Error> take_loss(Service& service, Connection& client,
                                     model::SessionToken session) {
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
    return model::lost_in_failover(*lost);
}

void note_failure(Service& service, Connection& client, base::Error& error) {
    if (model::is_lost_in_failover(error)) {
        error = take_loss(service, client, client.token()).value_or(error);
    }
}

void say_failure(Turn& turn, base::Error error, bool writes) {
    note_failure(turn.service, turn.client, error);
    turn.out.error(error_text(error, writes));
}

}  // namespace distkv::gateway
