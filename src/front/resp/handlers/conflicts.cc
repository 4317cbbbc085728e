// CONFLICTS LIST|REPORT [KEY key] [SINCE moment] [FROM id]: the log of the client's region.
#include "resp/answer.h"
#include "resp/handlers/handlers.h"
#include "service/conflict_search.h"
#include "time/text.h"

namespace distkv::resp::answer {

namespace {

void say_report(const std::vector<service::Divergence>& groups, wire::RespWriter& out) {
    out.array(groups.size());
    for (const service::Divergence& group : groups) {
        say_map(out, "key", group.last.key, "rule", group.last.rule_name(), "since",
                to_string(group.first), "losers", group.losers);
    }
}

}  // namespace

Task<Result<void>> conflicts_list(Turn& turn) {
    std::optional<ByteView> key;
    service::ConflictSearch search{[&](const commands::Conflict& row) {
        return key.value_or(row.key) == row.key &&
               turn.client.may_see(turn.command, turn.client.keyspace_name(), row.key);
    }};
    search.is_report = says(turn.words[1], "REPORT");
    for (auto rest = turn.words.subspan(2); !rest.empty(); rest = rest.subspan(2)) {
        const ByteView name = rest.size() > 1 ? rest[0] : "";
        if (says(name, "KEY")) {
            key = rest[1];
        } else if (says(name, "FROM")) {
            search.from = std::max(search.from, std::string(rest[1].substr(0, 64)));
        } else if (says(name, "SINCE")) {
            const Hlc since = CO_TRY(time::parse_past(rest[1], turn.service.world().wall_now()));
            search.from = std::max(search.from, commands::first_conflict_id(since));
        } else {
            co_return refuse(
                "ERR syntax error; use CONFLICTS LIST [KEY key] [SINCE moment] [FROM id]");
        }
    }
    const model::Context context = CO_TRY(context_of(turn));
    CO_TRY(co_await search.add_region(turn.service.cluster(), context));
    turn.out.array(2);
    turn.out.bulk(search.next.empty() ? "0" : search.next);
    if (search.is_report) {
        say_report(search.report(), turn.out);
        co_return Result<void>();
    }
    turn.out.array(search.found.size());
    for (const auto& [id, row] : search.found) {
        say_map(turn.out, "id", row.id(), "key", row.key, "element", row.element, "rule",
                row.rule_name(), "loser", row.loser.value, "loser_vector", row.loser.vector(),
                "winner", row.winner.value, "winner_vector", row.winner.vector());
    }
    co_return Result<void>();
}

}  // namespace distkv::resp::answer
