// Keeps a partition within its memory limit, at the leader. A write that finds the partition full
// evicts first, in the same step. Removals count as soon as they are appended, so the write need
// not wait for them.

#include "commands/streams/events.h"
#include "crdt/liveness.h"
#include "model/hidden.h"
#include "partition/replica/evaluation.h"
#include "partition/write/proposer.h"

namespace distkv::partition {

namespace {

constexpr storage::PageLimit kPage{.items = 64, .looked_at = 256};
constexpr int kPagesAtOnce = 32;

// Eviction frees the limit divided by this on top of the need, so one entry serves many writes.
constexpr std::uint64_t kSpareShare = 64;

std::unexpected<Error> out_of_memory() {
    return fail(Errc::kFull, "OOM command not allowed when used memory > 'maxmemory'.");
}

// Returns the counts as they will be when all pending entries are applied.
KeyCounts counts_ahead(Cache& cache, const Record& record) {
    cache.note_applied(record.mark.at.index);
    KeyCounts counts = cache.pending();
    counts += record.counts;
    if (!record.state.is_counted()) {
        counts.bytes /= 2;  // They are those of both halves. Neither was far above its share.
    }
    return counts;
}

bool may_go(const commands::OpenKey& key, Hlc sampled, const model::MemoryLimit& limit) {
    return MUTANT(partition_evicts_as_sampled) ||
           (crdt::last_written(key.core) <= sampled &&
            limit.may_evict(key.header.expires_ms.has_value()));
}

// Cycles through the keys. They are ordered by slot, which is as good as a random order. Returns
// nullopt if there are candidates. An event stream is never one.
Result<std::optional<TryResult>> sample_candidates(LocalReplicas& replicas, GroupId id,
                                                   Leading& leading, const GroupState& state) {
    Cache& cache = leading.cache;
    Store& store = replicas.store();
    CHECK(state.is_home(), "only the home evicts");
    for (int n = 0; n < kPagesAtOnce && cache.wants_samples(); ++n) {
        storage::Range rows = storage::slots(state.space(), state.slots);
        if (cache.cursor.empty()) {
            cache.lap_found_none = true;
        } else {
            rows.from = cache.cursor;
        }
        auto page = TRY(storage::scan_keys(store.engine(), rows, replicas.expiry_time(leading),
                                           kPage, nullptr));
        Evaluation streams(store, state, id);
        std::erase_if(page.items, [&](const storage::ScannedKey& key) {
            return key.type == crdt::Type::kStream &&
                   commands::is_event_stream(streams.workspace(), key.name.key).value_or(true);
        });
        if (!streams.is_complete()) {
            return TryResult{NeedsRows{streams.missing(), true}};
        }
        for (storage::ScannedKey& key : page.items) {
            if (key.type != crdt::Type::kNone && !model::is_hidden(key.name.key) &&
                state.limit.may_evict(key.expires_ms.has_value()) &&
                !store.pool().is_pending(storage::PartName::of(key.name)) &&
                !replicas.holder_of(id, leading, store.find(id)->now(), key.name.key)) {
                cache.add_sample(std::move(key), replicas.world().rng());
            }
        }
        cache.cursor = page.next.value_or(Bytes());
        if (!page.missing.from.empty()) {
            return TryResult{NeedsRows{{std::move(page.missing)}, true}};
        }
        if (!page.next && cache.has_candidates()) {
            cache.forgive_samples();
        } else if (!page.next && cache.lap_found_none) {
            if (leading.proposals.last_index() <= store.find(id)->now().mark.at.index) {
                return out_of_memory();
            }
            return TryResult{AwaitApplied{{leading.proposals.last_index(), leading.tenure.term}}};
        }
    }
    return cache.has_candidates() ? std::nullopt : std::optional(TryResult{Yield{}});
}

// A key stays if it was written since it was sampled. One that has expired is reaped instead.
Result<TryResult> evict(LocalReplicas& replicas, Proposer& proposer, const LocalReplica& here,
                        Leading& leading, const GroupState& state, std::uint64_t bytes) {
    const GroupId id = here.group.id;
    const auto chosen =
        leading.cache.choose(bytes, state.limit.eviction, replicas.expiry_time(leading));
    CHECK(!chosen.empty(), "eviction makes progress");
    model::Request request{.context = {.keyspace = state.keyspace}};
    for (const Cache::Candidate& each : chosen) {
        request.ops.push_back({.key = each.key.name.key, .action = model::Reap{}});
    }
    Evaluation evaluation(replicas.store(), state, id);
    if (!TRY(evaluation.open_keys(request))) {
        return TryResult{NeedsRows{evaluation.missing(), true}};
    }
    model::Reply reply;
    if (auto first = TRY(proposer.take_stamps(leading, here, chosen.size(), reply.at))) {
        return *std::move(first);
    }
    commands::Workspace& keys = evaluation.workspace();
    keys.begin(leading.promises.expired_until(), {reply.at, state.origin}, leading.writes.seen());
    keys.set_notified(replicas.options().notified());
    for (const Cache::Candidate& each : chosen) {
        const Bytes& key = each.key.name.key;
        CHECK(state.holds(each.key.name.slot), "no candidate outlasts a split");
        if (replicas.holder_of(id, leading, here.machine.now(), key)) {
            continue;
        }
        const bool goes = TRY(keys.type_of(key)) != crdt::Type::kNone &&
                          may_go(*TRY(keys.open(key)), each.key.written, state.limit);
        const Result<model::OpReply> done =
            goes ? evaluation.evict(key) : keys.act(key, model::Reap{});
        if (auto missing = evaluation.missing(); !missing.empty()) {
            return TryResult{NeedsRows{std::move(missing), true}};
        }
        static_cast<void>(TRY(done));
    }
    leading.cache.drop(chosen.size());
    if (!keys.has_changes()) {
        return TryResult{Yield{}};
    }
    return proposer.finish(id, leading, request, evaluation, std::move(reply));
}

}  // namespace

Result<std::optional<TryResult>> make_room(LocalReplicas& replicas, Proposer& proposer,
                                           const LocalReplica& here, Leading& leading,
                                           const GroupState& state, bool shrinks) {
    const model::MemoryLimit& limit = state.limit;
    CHECK(limit.is_set());
    const KeyCounts counts = counts_ahead(leading.cache, here.machine.now());
    leading.cache.note_limit(limit.bytes, counts.size());
    if (counts.size() <= limit.bytes) {
        return std::nullopt;
    }
    if (!limit.may_evict(counts.expiring > 0)) {
        return out_of_memory();
    }
    const auto has_room = [&](std::uint64_t size) {
        return size <= (shrinks ? limit.bytes : leading.cache.allowed());
    };
    if (has_room(counts.size())) {
        return std::nullopt;
    }
    if (auto waits = TRY(sample_candidates(replicas, here.group.id, leading, state))) {
        return waits;
    }
    CHECK(leading.cache.has_candidates());
    const std::uint64_t excess = counts.size() - limit.bytes + (limit.bytes / kSpareShare);
    TryResult evicted = TRY(evict(replicas, proposer, here, leading, state, excess));
    const auto* const appended = std::get_if<PendingWrite>(&evicted.result);
    if (appended == nullptr) {
        return evicted;
    }
    CHECK(appended->at.index > 0);  // evict() finishes only requests that change something.
    const std::uint64_t size = counts_ahead(leading.cache, here.machine.now()).size();
    leading.cache.note_freed(counts.size() - size);
    return has_room(size) ? std::nullopt : std::optional(TryResult{AwaitApplied{appended->at}});
}

}  // namespace distkv::partition
