// Lists the versions that a key has had, as clients saw it, at the leader.

#include "commands/evaluate.h"
#include "model/slot.h"
#include "partition/read/reads.h"
#include "partition/route.h"
#include "storage/scan.h"

namespace distkv::partition {

using model::PastPage;
using model::PastQuery;

namespace {

constexpr storage::PageLimit kVersionsAtOnce{.items = 1000, .looked_at = 1000};

}  // namespace

// Returns when any cell of the key was written, newest first: at most `most` moments, and the one
// before. Writes within one microsecond or span belong to one request, and count as one moment.
Task<Result<std::vector<Hlc>>> Reads::moments_of(GroupId id, const model::KeyName& name, Hlc until,
                                                 std::size_t most) {
    std::set<Hlc> moments;
    Bytes from;
    for (bool ended = false; !ended;) {
        const LocalReplica replica = CO_TRY(replicas_.here(id));
        const Hlc kept_from = replica.machine.past_kept_from();
        auto rows = CO_TRY(storage::history(store_.engine(), name, from, kVersionsAtOnce, nullptr));
        for (const crdt::Effect& row : rows.items) {
            if (const Hlc at = replica.machine.now().spans.moment_for(row.cell.dot.hlc);
                at <= until) {
                moments.insert(at);
            }
        }
        // Before `kept_from` only the last moment counts: it gave the key its oldest kept state.
        const auto kept = moments.upper_bound(kept_from);
        if (kept != moments.begin()) {
            moments.erase(moments.begin(), std::prev(kept));
        }
        while (moments.size() > most + 1) {
            moments.erase(moments.begin());
        }
        if (!rows.missing.from.empty()) {
            CO_TRY(co_await store_.load_rows({std::move(rows.missing)}));
        }
        co_await world_.yield();
        ended = !rows.next;
        from = std::move(rows.next).value_or(Bytes());
    }
    co_return std::vector<Hlc>(moments.rbegin(), moments.rend());
}

Task<Result<PastPage>> Reads::versions(GroupId id, PastQuery query) {
    const Hlc until = CO_TRY(co_await close_past(id, query.until));
    const GroupState state = CO_TRY(replicas_.here(id)).machine.now().state;
    CO_TRY(check_route(state, query.keyspace, query.policy_version));
    const SlotId slot = model::slot_of(query.key);
    CO_TRY(check_slot(state, slot));
    const auto moments = CO_TRY(
        co_await moments_of(id, {state.space(), slot, query.key}, until, query.versions_max));
    PastPage page;
    std::size_t bytes = 0;
    for (const Hlc at : moments) {
        CHECK(at <= until, "only the closed past is read");
        page.kept_from = CO_TRY(replicas_.here(id)).machine.past_kept_from();
        page.goes_on =
            page.versions.size() == query.versions_max || bytes > base::limits::kValueBytesMax;
        if (page.goes_on) {
            break;
        }
        model::Request read{.context = {.keyspace = query.keyspace, .client = {}},
                            .policy_version = query.policy_version,
                            .watched = {},
                            .ops = {{query.key, model::Look{}}, {query.key, model::Get{}}},
                            .clears = {}};
        read.context.as_of = std::max(at, page.kept_from);
        const model::Reply seen = CO_TRY(co_await read_closed(id, read));
        model::PastVersion version{.at = seen.answers.at(0).version.hlc, .info = {}, .value = {}};
        version.at = version.at == Hlc{} ? at : version.at;
        version.info = std::get<model::KeyInfo>(seen.answers.at(0).answer);
        if (const auto* value = std::get_if<model::MaybeBytes>(&seen.answers.at(1).answer)) {
            version.value = *value;
            bytes += *value ? (*value)->size() : 0;
        }
        page.versions.push_back(std::move(version));
        co_await world_.yield();
    }
    co_return page;
}

}  // namespace distkv::partition
