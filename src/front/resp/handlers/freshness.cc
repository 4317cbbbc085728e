// The commands CONSISTENCY, SESSION and REGION: how recent the answers of a connection must be.

#include "consistency/need.h"
#include "resp/answer.h"
#include "resp/handlers/handlers.h"

namespace distkv::resp::answer {

// From now on any replica may answer this client's reads. Some libraries send this by themselves,
// so it does not override a level that the user has been given.
void readonly(Turn& turn) {
    turn.client.consistency.level =
        turn.client.login.user().level ? std::nullopt : std::optional(model::Level::kEventual);
    say_ok(turn);
}

void readwrite(Turn& turn) {
    turn.client.consistency.level = model::Level::kStrong;
    say_ok(turn);
}

// CONSISTENCY [level | bounded age | default] [ONLAG word] [ONPARTITION cp | ap] [WRITE level]
Result<void> consistency(Turn& turn) {
    auto words = turn.words.subspan(1);
    if (words.empty()) {
        const auto context = TRY(context_of(turn));
        std::string said(name_of(context.level));
        if (context.level == model::Level::kBounded) {
            said += context.versions_max > 0 ? fmt::format(" {} versions", context.versions_max)
                                             : fmt::format(" {}ms", context.age_max_ms);
        }
        said += context.on_lag != model::OnLag::kRedirect
                    ? " onlag " + std::string(name_of(context.on_lag))
                    : "";
        if (context.on_partition != model::OnPartition::kConsistent) {
            said += " onpartition " + std::string(name_of(context.on_partition));
        }
        if (context.write_level != model::WriteLevel::kKeyspace) {
            said += " write " + std::string(service::word_for(context.write_level));
        }
        turn.out.bulk(said);
        return {};
    }
    service::Consistency wanted;
    if (says(words[0], "DEFAULT")) {
        words = words.subspan(1);
    } else {
        const service::Consistency said = TRY(service::take_consistency(words));
        // Words about reads leave writes as they are, and the other way round.
        const service::Consistency& before = turn.client.consistency;
        wanted = said.level ? said : before;
        wanted.on_lag = said.on_lag ? said.on_lag : wanted.on_lag;
        wanted.on_partition = said.on_partition ? said.on_partition : wanted.on_partition;
        wanted.write_level = said.write_level ? said.write_level : before.write_level;
    }
    if (!words.empty()) {
        return refuse("ERR unknown CONSISTENCY option " + in_quotes(words[0]) +
                      "; for example: CONSISTENCY bounded 500ms ONLAG fail");
    }
    if (turn.client.tracked && wanted.level && consistency::is_scratch(*wanted.level)) {
        return consistency::needs_replicas("tracking");
    }
    turn.client.consistency = wanted;
    say_ok(turn);
    return {};
}

// SESSION [token]
Result<void> session(Turn& turn) {
    service::Cluster& cluster = turn.service.cluster();
    if (turn.words.size() > 2) {
        return refuse("ERR SESSION takes at most one argument, a token");
    }
    if (cluster.id() == base::ClusterId{}) {  // A token names its cluster.
        return fail(Errc::kRetry, "this node does not know its cluster yet");
    }
    if (turn.words.size() == 1) {
        turn.out.bulk(access::to_token(cluster.signer(), turn.client.token()));
        return {};
    }
    const auto seen = TRY(service::seen_with(cluster, turn.client.token(), turn.words[1]));
    turn.client.seen = seen.seen;
    turn.client.at_stake = seen;
    turn.client.no_loss_up_to = {};
    turn.client.consistency.has_token = true;
    say_ok(turn);
    return {};
}

// REGION [name]: where the client is, and so which region answers what it reads.
Result<void> region(Turn& turn) {
    service::Cluster& cluster = turn.service.cluster();
    if (turn.words.size() > 2) {
        return refuse("ERR REGION takes at most one argument, a region");
    }
    if (turn.words.size() == 1) {
        const service::Region region = turn.client.region
                                           ? *turn.client.region
                                           : cluster.topology().region_of_client(turn.client.peer);
        turn.out.bulk(region.name.empty()
                          ? cluster.topology().region_of(turn.service.world().node())
                          : region.name);
        return {};
    }
    turn.client.region = TRY(cluster.topology().find_region(turn.words[1]));
    say_ok(turn);
    return {};
}

}  // namespace distkv::resp::answer
