#include "service/conflict_search.h"

namespace distkv::service {

namespace {

constexpr std::uint64_t kConflictsOfPage = 128;

}  // namespace

world::Task<base::Result<void>> ConflictSearch::add_region(Cluster& cluster,
                                                           model::Context context) {
    std::vector<model::Op> reads;
    for (const model::SlotRange slots : cluster.partitions(context.keyspace)) {
        reads.push_back(commands::read_conflicts(slots, from, is_of_one ? 1 : kConflictsOfPage));
    }
    for (base::Result<model::Done>& done : co_await cluster.run_each(std::move(context), reads)) {
        commands::ConflictPage page = CO_TRY(commands::conflicts_in(CO_TRY(std::move(done)).reply));
        dropped_until = std::max(dropped_until, page.dropped_until);
        if (!is_of_one && !page.next.empty() && (next.empty() || page.next < next)) {
            next = page.next;
        }
        for (commands::Conflict& row : page.rows) {
            std::string id = row.id();
            const auto known = found.find(id);
            // A loser may meet different winners in different regions. The latest says the most.
            if ((!is_of_one || id == from) && is_wanted(row) &&
                (known == found.end() || known->second.winner.dot < row.winner.dot)) {
                found[std::move(id)] = std::move(row);
            }
        }
    }
    found.erase(next.empty() ? found.end() : found.lower_bound(next), found.end());
    co_return base::Result<void>();
}

}  // namespace distkv::service
