#include "coordinator/clear.h"

namespace distkv::coordinator {

namespace {

// Half the timeout of an attempt. A longer search would begin again with each attempt.
constexpr Duration kCounterSearchMax = std::chrono::milliseconds(500);

// A restore or an import empties a closed keyspace of its counters too.
bool has_nothing_to_keep(partition::LocalReplicas& replicas, GroupId group,
                         const model::Request& request) {
    if (!replicas.lead_now(group)) {
        return false;
    }
    const partition::Record& record = replicas.store().find(group)->now();
    return record.state.policy_version >= request.policy_version &&
           (record.counts.hidden == 0 || record.state.access == model::Access::kClosed);
}

}  // namespace

// Only a fill or an active partition makes counters, so none appears between the search and the
// Clear.
Task<Result<model::Reply>> clear_here(partition::Partitions& partitions, GroupId group,
                                      const model::Request& request) {
    partition::LocalReplicas& replicas = partitions.replicas;
    const MonoTime due = replicas.world().mono_now() + kCounterSearchMax;
    model::Scan search{
        .context = {.keyspace = request.context.keyspace, .level = model::Level::kStrong},
        .policy_version = request.policy_version,
        .keys_min = 1,
        .epoch = request.epoch,
        .hidden = model::Hidden::kCounter};
    model::ScanPage page{.next = model::ScanPlace::at(request.clears.value())};
    while ((page.next || !page.keys.empty()) && !has_nothing_to_keep(replicas, group, request)) {
        if (!page.keys.empty() || replicas.world().mono_now() > due) {
            co_return fail(Errc::kInvalid, std::string(kMayHaveCounters));
        }
        search.from = *page.next;
        page = CO_TRY(co_await partitions.reads.scan(group, search));
    }
    co_return co_await partitions.writes.submit(group, request);
}

}  // namespace distkv::coordinator
