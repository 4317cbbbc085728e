#include "coordinator/trip.h"

#include "base/overloaded.h"

namespace distkv::coordinator {

namespace {

template <class Query>
Task<Result<Answered>> as_answered(Task<Result<AnswerTo<Query>>> serving) {
    co_return CO_TRY(co_await std::move(serving));
}

// Reads::read() refuses a write to the past.
bool is_for_batch(const model::Request& request) {
    return !request.clears && !request.context.as_of && request.writes();
}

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

// A refusal is not final here: the replica may be able to answer after a short wait.
bool read_at_once(partition::Partitions& partitions, Trip& trip) {
    const auto* const request = std::get_if<model::Request>(&trip.asked);
    if (request == nullptr || request->writes()) {
        return false;
    }
    model::Explanation* const how = request->context.explanation;
    const std::size_t steps = how != nullptr ? how->steps.size() : 0;
    if (auto reply = partitions.reads.read_now(trip.group, *request); reply && *reply) {
        trip.answer = **std::move(reply);
        return true;
    }
    if (how != nullptr) {
        how->steps.resize(steps);
    }
    return false;
}

Task<Result<Answered>> ask_here(partition::Partitions& partitions, GroupId group,
                                const Asked& asked) {
    partition::Reads& reads = partitions.reads;
    const base::Overloaded serve{
        [&](const model::Request& request) {
            if (request.clears && !request.context.as_of) {
                return clear_here(partitions, group, request);
            }
            return is_for_batch(request) ? partitions.writes.submit(group, request)
                                         : reads.read(group, request);
        },
        [&](const model::Scan& scan) { return reads.scan(group, scan); },
        [&](const model::PastQuery& query) { return reads.versions(group, query); },
        [&](const model::EventQuery& query) { return reads.listen(group, query); },
        [&](const model::JournalQuery& query) { return reads.read_journal(group, query); },
        [&](const partition::TxnCall& call) { return partitions.participant.serve(group, call); }};
    return std::visit(
        [&]<class Query>(const Query& query) { return as_answered<Query>(serve(query)); }, asked);
}

LocalAttempt::LocalAttempt(partition::Partitions& partitions, Trip& trip,
                           std::function<void()> ended)
    : trip_(trip), ended_(std::move(ended)), task_(partitions.replicas.world().scheduler()) {
    const auto* const request = std::get_if<model::Request>(&trip.asked);
    if (request == nullptr || !is_for_batch(*request)) {
        task_.spawn("attempt", await_answer(partitions));
        return;
    }
    partitions.writes.enqueue(write_.emplace(partitions.replicas, trip.group, *request,
                                             [this](Result<model::Reply>&& reply) {
                                                 trip_.answer = std::move(reply);
                                                 write_.reset();
                                                 ended_();
                                             }));
}

Task<void> LocalAttempt::await_answer(partition::Partitions& partitions) {
    trip_.answer = co_await ask_here(partitions, trip_.group, trip_.asked);
    ended_();
}

void explain_serving(World& world, GroupId group, MonoTime began, model::Explanation& how) {
    how.enclose(0, {.kind = model::StepKind::kServed,
                    .node = world.node(),
                    .group = group,
                    .span = model::Span::of(began, world.mono_now())});
}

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
