#include "service/conflict_search.h"

namespace distkv::service {

namespace {

constexpr std::uint64_t kConflictsOfPage = 128;
constexpr std::uint64_t kConflictsOfReport = 8192;  // Shared by all partitions.

}  // namespace

Task<Result<void>> ConflictSearch::add_region(Cluster& cluster, model::Context context) {
    std::vector<model::Op> reads;
    const auto partitions = cluster.topology().partitions(context.keyspace);
    for (const model::SlotRange slots : partitions) {
        const std::uint64_t rows =
            std::max(kConflictsOfPage, is_report ? kConflictsOfReport / partitions.size() : 0);
        reads.push_back(commands::read_conflicts(slots, from, is_of_one ? 1 : rows, false));
        if (is_report) {
            reads.push_back(commands::read_conflicts(slots, from, rows, true));
        }
    }
    auto results = co_await cluster.keys().run_each(std::move(context), reads);
    for (Result<model::Done>& done : results) {
        commands::ConflictPage page = CO_TRY(commands::conflicts_in(CO_TRY(std::move(done)).reply));
        dropped_until = std::max(dropped_until, page.dropped_until);
        if (!is_of_one && !page.next.empty() && (next.empty() || page.next < next)) {
            next = page.next;
        }
        for (commands::Conflict& row : page.rows) {
            std::string id = row.id();
            const auto known = found.find(id);
            // A loser may have met different winners in different regions. The latest winner is
            // kept.
            if ((!is_of_one || id == from) && is_wanted(row) &&
                (known == found.end() || known->second.winner.dot < row.winner.dot)) {
                found[std::move(id)] = std::move(row);
            }
        }
    }
    found.erase(next.empty() ? found.end() : found.lower_bound(next), found.end());
    co_return Result<void>();
}

std::vector<Divergence> ConflictSearch::report() const {
    std::map<std::pair<ByteView, commands::Conflict::Rule>, Divergence> groups;
    for (const auto& [id, row] : found) {
        Divergence& group = groups[{row.key, row.rule}];
        group.last = row;
        group.first = std::min(group.first, row.loser.dot.hlc);
        group.losers += row.has_lost_value() ? 1 : 0;
        group.regions.insert({row.loser.dot.origin.region, row.winner.dot.origin.region});
    }
    std::vector<Divergence> all;
    all.reserve(groups.size());
    for (auto& [name, group] : groups) {
        all.push_back(std::move(group));
    }
    return all;
}

}  // namespace distkv::service
