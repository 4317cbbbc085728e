// Pages of the journal. They end at the safe time, so they are admitted as snapshots are.

#include "partition/machine/journal.h"
#include "partition/read/own_journal.h"
#include "partition/read/reads.h"
#include "partition/route.h"

namespace distkv::partition {

namespace {

constexpr Duration kFeedLagMax = std::chrono::seconds(2);  // Then a feed asks the home.

storage::Range rows_after(Hlc after, const StoreMachine& machine) {
    const GroupId id = machine.rows_id(machine.now().state);
    return {storage::journal_key(id, {Hlc{after.word + 1}}), storage::journal_rows(id).until};
}

// Returns what must come from the disk; nullopt once the walk has a page.
Result<std::optional<storage::Range>> walk_journal(storage::Engine& engine, storage::Range rows,
                                                   JournalWalk& walk) {
    using enum storage::Cursor::SeekResult;
    const auto cursor = TRY(engine.cursor(rows, nullptr));
    auto place = TRY(cursor->seek(rows.from));
    for (; place == kAtKey; place = TRY(cursor->next())) {
        if (!TRY(walk.take(cursor->key(), cursor->value()))) {
            return std::nullopt;
        }
        rows.from.assign(cursor->key()).push_back('\0');
    }
    if (place == kWouldBlock) {
        return walk.cut_short() ? std::nullopt : std::optional(std::move(rows));
    }
    TRY(walk.take_end());
    return std::nullopt;
}

}  // namespace

Task<Result<model::JournalPage>> Reads::read_journal(GroupId id, model::JournalQuery query) {
    const Way way = way_for(id, CO_TRY(replicas_.here(id)), consistency::need_of(query.context));
    CO_TRY(co_await prepare(id, query.context, way));
    for (Tries tries(replicas_, id);;) {
        model::JournalPage page;
        TryResult tried = CO_TRY(try_journal(id, query, way, page));
        if (tries.failed() == 0 && way == Way::kLease && page.until == Hlc{}) {
            tried = {AwaitCeiling{Hlc::at(clock_.stamping_wall())}};  // It was idle.
        }
        if (std::holds_alternative<Scanned>(tried.result)) {
            counts_.journal_changes += page.changes.size();
            if (store_.find(id)->now().state.commit_wait && !page.changes.empty()) {
                CO_TRY(co_await replicas_.commit_wait().await(page.changes.back().at));
            }
            co_return page;
        }
        CO_TRY(co_await tries.wait(tried));
    }
}

Result<TryResult> Reads::try_journal(GroupId id, const model::JournalQuery& query, Way way,
                                     model::JournalPage& page) {
    const LocalReplica replica = TRY(replicas_.here(id));
    const Record& record = replica.machine.now();
    TRY(check_route(record.state, query.context.keyspace, query.policy_version));
    TRY(check_slot(record.state, query.slot));
    if (record.state.journal_ms == 0) {
        return fail(Errc::kRetry, "the partition has not begun its journal yet");
    }
    if (way == Way::kLease) {
        TRY(standbys_.check_permission(id, replica));
    }
    Basis basis{consistency::need_of(query.context), way};
    TRY(admit(id, replica, MUTANT(feed_ignores_the_epoch) ? 0 : query.epoch, basis));
    TRY(admit_as_peer(record, basis, query.context));  // So each backlog in the journal has ended.
    page.newest = record.seen.newest();
    page.until = std::max(basis.fresh.safe,
                          MUTANT(journal_passes_the_safe_time) ? basis.fresh.closed : Hlc{});
    if (page.until <= query.after && way != Way::kLease && basis.fresh.safe_age > kFeedLagMax) {
        return fail(Errc::kRedirect, "this replica lags");
    }
    const bool names_entries = record.state.rules().merges;
    if (page.until < query.after || (page.until == query.after && !names_entries)) {
        return TryResult{Scanned{}};
    }
    JournalWalk walk(query, record.state.slots, page);
    auto missing = walk_journal(store_.engine(), rows_after(query.after, replica.machine), walk);
    if (!missing && missing.error().code == Errc::kNotFound) {  // The home may have more.
        missing.error().code = record.state.is_home() ? Errc::kInvalid : Errc::kRedirect;
    }
    if (std::optional<storage::Range> rows = TRY(std::move(missing))) {
        return TryResult{NeedsRows{{*std::move(rows)}}};
    }
    page = std::move(walk).page();
    page.entries.resize(names_entries ? page.entries.size() : 0);
    return TryResult{Scanned{}};
}

// A query beyond all stamps is admitted like any other, and tells the safe time.
Task<Result<OwnPage>> read_own_journal(Partitions& partitions, GroupId id,
                                       model::JournalQuery query) {
    model::JournalQuery beyond = query;
    beyond.after = time::kHlcMax;
    for (Tries tries(partitions.replicas, id);;) {
        const model::JournalPage safe = CO_TRY(co_await partitions.reads.read_journal(id, beyond));
        if (safe.until <= query.after) {
            co_return OwnPage{safe};
        }
        const StoreMachine& machine = CO_TRY(partitions.replicas.here(id)).machine;
        JournalWalk walk(query, machine.now().state.slots, safe);
        const auto missing = walk_journal(partitions.replicas.store().engine(),
                                          rows_after(query.after, machine), walk);
        if (!missing && !walk.cut_short()) {
            co_return OwnPage{{.until = walk.lacks_until(), .has_more = true}, true};
        }
        if (!missing || !*missing) {
            co_return OwnPage{std::move(walk).page()};
        }
        TryResult tried{NeedsRows{{**missing}}};
        CO_TRY(co_await tries.wait(tried));
    }
}

}  // namespace distkv::partition
