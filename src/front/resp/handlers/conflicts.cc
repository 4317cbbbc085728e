// CONFLICTS LIST|REPORT [KEY key] [SINCE moment] [FROM id]: the log of the client's region.
#include "resp/answer.h"
#include "resp/handlers/handlers.h"
#include "resp/losses.h"
#include "resp/words.h"
#include "service/conflict_search.h"
#include "time/moment_text.h"

namespace distkv::resp::answer {

namespace {

void say_conflict(const commands::Conflict& row, wire::RespWriter& out) {
    const std::pair<base::ByteView, base::Bytes> pairs[] = {{"id", row.id()},
                                                            {"key", row.key},
                                                            {"element", row.element},
                                                            {"rule", base::Bytes(row.rule_name())},
                                                            {"loser", row.loser.value},
                                                            {"loser_vector", row.loser.vector()},
                                                            {"winner", row.winner.value},
                                                            {"winner_vector", row.winner.vector()}};
    out.map(std::size(pairs));
    for (const auto& [name, value] : pairs) {
        out.bulk(name);
        out.bulk(value);
    }
}

void say_report(const std::vector<service::Divergence>& groups, wire::RespWriter& out) {
    out.array(groups.size());
    for (const service::Divergence& group : groups) {
        const base::Bytes since = to_string(group.first);
        const base::ByteView words[] = {"key",   group.last.key, "rule",  group.last.rule_name(),
                                        "since", since,          "losers"};
        out.map(4);
        for (const base::ByteView word : words) {
            out.bulk(word);
        }
        out.integer(static_cast<std::int64_t>(group.losers));
    }
}

Task<base::Result<void>> say_conflicts(Turn& turn) {
    std::optional<base::ByteView> key;
    service::ConflictSearch search{[&](const commands::Conflict& row) {
        return key.value_or(row.key) == row.key &&
               turn.client.may_see(turn.command, turn.client.keyspace_name(), row.key);
    }};
    search.is_report = says(turn.words[1], "REPORT");
    for (auto rest = turn.words.subspan(2); !rest.empty(); rest = rest.subspan(2)) {
        const base::ByteView name = rest.size() > 1 ? rest[0] : "";
        if (says(name, "KEY")) {
            key = rest[1];
        } else if (says(name, "FROM")) {
            search.from = std::max(search.from, std::string(rest[1].substr(0, 64)));
        } else if (says(name, "SINCE")) {
            const time::Hlc since =
                CO_TRY(time::parse_past(rest[1], turn.service.world().wall_now()));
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
        co_return base::Result<void>();
    }
    turn.out.array(search.found.size());
    for (const auto& [id, row] : search.found) {
        say_conflict(row, turn.out);
    }
    co_return base::Result<void>();
}

}  // namespace

Task<void> conflicts_list(Turn& turn) {
    if (const base::Result<void> said = co_await say_conflicts(turn); !said) {
        say_failure(turn, said.error(), false);
    }
}

}  // namespace distkv::resp::answer
