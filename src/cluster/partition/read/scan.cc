// Pages of keys. They obey the level as reads do (admit.cc), but always show the present.

#include "partition/read/reads.h"
#include "partition/read/scan_walk.h"
#include "partition/route.h"

namespace distkv::partition {

// An acknowledged transaction may still have intents, and a scan would miss its keys.
Task<Result<void>> Reads::await_intents(GroupId id, Hlc until) {
    for (;;) {
        const auto& intents = CO_TRY(replicas_.here(id)).machine.now().transactions.intents();
        const auto found =
            std::ranges::find_if(intents, [&](const auto& one) { return one.second.at <= until; });
        if (found == intents.end()) {
            co_return Result<void>();
        }
        TryResult lock{AwaitLock{found->second.first_key()}};
        CO_TRY(co_await replicas_.wait(id, lock, {}));
    }
}

// Once the state is recent enough for the level, it only gets newer. In a strong scan only a leader
// may report a key as expired.
Task<Result<model::ScanPage>> Reads::scan(GroupId id, model::Scan scan) {
    const consistency::Need need = consistency::need_of(scan.context);
    Way way = Way::kLease;
    if (!need.needs_home()) {
        way = way_for(id, CO_TRY(replicas_.here(id)), need);
    }
    const bool strong = way == Way::kLease;
    CO_TRY(co_await prepare(id, scan.context, way));
    const Hlc newest = CO_TRY(replicas_.here(id)).machine.now().seen.newest();
    const Hlc until = strong ? newest : Basis{need}.intents_until(newest);
    CO_TRY(co_await await_intents(id, until));
    ScanWalk walk(scan);
    for (Tries tries(replicas_, id);;) {
        const Bytes before = walk.at;
        TryResult tried = CO_TRY(try_scan(id, scan, way, walk));
        if (walk.at > before) {  // A page reads all of a slot, however large that is.
            tries.note_progress();
        }
        if (std::holds_alternative<Scanned>(tried.result)) {
            CHECK(walk.page.keys.size() <= model::kScanKeysMax);
            const GroupState& state = store_.find(id)->now().state;
            const bool for_time = CommitWait::holds_back(state, need);
            if (strong ? state.is_home() : StandbyGate::holds_reads_back(state, need)) {
                CO_TRY(co_await await_held_back(id, walk.page.at, way));
            }
            if (for_time) {
                // Operators count keys, and must be able to while the clock has no bound.
                const Result<void> passed = co_await replicas_.commit_wait().await(walk.page.at);
                if (scan.keys_min > 0) {
                    CO_TRY(passed);
                }
            }
            co_return std::move(walk.page);
        }
        CO_TRY(co_await tries.wait(tried));
    }
}

// The leader of a following branch answers a strong scan that only counts.
Result<TryResult> Reads::try_scan(GroupId id, const model::Scan& scan, Way way, ScanWalk& walk) {
    const LocalReplica replica = TRY(replicas_.here(id));
    const bool strong = way == Way::kLease;
    const Record& record = replica.machine.now();
    TRY(check_route(record.state, scan.context.keyspace, scan.policy_version));
    if (strong && (scan.keys_min > 0 || record.state.is_home())) {
        TRY(standbys_.check_permission(id, replica));
    }
    TRY(check_slot(record.state, scan.from.slot()));
    Basis basis{consistency::need_of(scan.context), way};
    TRY(admit(id, replica, scan.epoch, basis));
    TRY(admit_as_peer(record, basis, scan.context));
    if (scan.keys_min == 0 && !record.state.is_counted()) {
        return fail(Errc::kRetry, "the partition has just split, and is counting its keys");
    }
    Leading* const leading = basis.leading;
    walk.page.keys_there = static_cast<std::uint64_t>(record.counts.shown());
    walk.page.at = record.seen.newest();
    walk.page.usage = {.expiring = static_cast<std::uint64_t>(record.counts.expiring),
                       .bytes = record.counts.size(),
                       .evicted = static_cast<std::uint64_t>(record.counts.evicted)};
    if (scan.keys_min == 0 || (scan.hidden && record.counts.hidden == 0)) {
        return TryResult{Scanned{}};
    }
    if (walk.as_of == Hlc{}) {
        if (scan.is_in_advance && walk.page.keys_there > scan.keys_min) {
            walk.page.next = scan.from;
            return TryResult{Scanned{}};
        }
        walk.as_of =
            leading != nullptr ? replicas_.expiry_time(*leading) : Hlc::at(clock_.stamping_wall());
        walk.space = record.state.space();
    }
    if (walk.space != record.state.space()) {
        return fail(Errc::kRetry, "this region was resynchronised during the scan");
    }
    CHECK(!strong || leading != nullptr);
    if (strong && record.counts.expiring > 0 &&
        !replicas_.ceiling_covers(id, replica, *leading, walk.as_of)) {
        return TryResult{AwaitCeiling{walk.as_of}};
    }
    return walk.go_on(store_.engine(), record.state.slots.until);
}

}  // namespace distkv::partition
