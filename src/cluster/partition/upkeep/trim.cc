// How much of its past a partition keeps, and how the rest is removed.

#include "partition/machine/journal.h"
#include "partition/upkeep/upkeep.h"

namespace distkv::partition {

namespace {

constexpr Duration kTrimEvery = 250ms;

// For a keyspace that keeps no history: long enough to read several keys as of one moment.
constexpr Duration kShortHistory = 3s;

// Each step leaves a tombstone for a range, and those slow reads down. So they are few.
constexpr int kStepsOfAJournal = 16;

Duration kept_for(std::uint64_t millis) {
    constexpr auto kMillisMax = static_cast<std::uint64_t>(Duration::max() / 1ms);
    return std::max<Duration>(kShortHistory, 1ms * std::min(millis, kMillisMax));
}

}  // namespace

Task<Result<void>> StoreMachine::open_past() {
    const Bytes kept = CO_TRY(co_await own_row(storage::threshold_key(rows_id(now_.state))));
    if (kept.empty()) {
        co_return Result<void>();
    }
    const auto stored = CO_TRY(storage::decode_threshold(kept));
    for (const auto& [origin, stamp] : stored.entries()) {
        past_kept_from_ = std::max(past_kept_from_, stamp);
    }
    past_written_from_ = storage::past_rows(rows_id(now_.state)).from;
    co_return Result<void>();
}

Result<void> StoreMachine::check_past(Hlc as_of) const {
    const bool never_written = now_.seen.empty();
    if (never_written || (past_kept_from_ != Hlc{} && as_of >= past_kept_from_)) {
        return {};
    }
    return fail(Errc::kInvalid, past_kept_from_ == Hlc{}
                                    ? "no history is kept yet"
                                    : fmt::format("history begins at {}; {} is too old",
                                                  past_kept_from_.physical(), as_of.physical()));
}

// Chunks in the engine are older than those in memory. The batch that removes versions also writes
// where the past now begins, so that no read goes where versions are missing.
Result<StoreMachine::Trimmed> StoreMachine::trim(Hlc until) {
    CHECK(is_exact(), "what a later entry supersedes is still current during a replay");
    if (!now_.state.is_home() && now_.cuts.firm < now_.seen.newest() &&
        !MUTANT(partition_trims_before_it_is_firm)) {
        until = std::min(until, now_.cuts.firm);
    }
    storage::Batch batch;
    batch.set_rows_at_once(store_.engine().rows_at_once());
    Hlc last;
    const storage::Range written{past_written_from_, storage::past_rows(rows_id(now_.state)).until};
    if (!past_written_from_.empty()) {
        const storage::First first = TRY(store_.engine().first(written.from, written.until));
        if (first.presence == storage::Presence::kWouldBlock) {
            return Trimmed{.all = false, .missing = written};
        }
        if (first.presence == storage::Presence::kFound) {
            last = TRY(storage::last_of_past_key(first.key));
            if (last > until) {
                return Trimmed{.all = true, .missing = {}};
            }
            TRY(Past::remove(first.value, now_.state.space(), now_.cuts, batch));
            past_written_from_ = Bytes(first.key);
            batch.remove(past_written_from_);
        } else {
            past_written_from_.clear();
        }
    }
    const bool from_memory = batch.empty();
    if (from_memory) {
        CHECK(past_written_from_.empty(), "versions are removed oldest first");
        const Past::Chunk* const chunk = past_.due(until);
        if (chunk == nullptr) {
            return Trimmed{.all = true, .missing = {}};
        }
        last = chunk->last;
        TRY(Past::remove(chunk->names, now_.state.space(), now_.cuts, batch));
    }
    CHECK(last <= until);
    if (!MUTANT(partition_forgets_where_the_past_begins)) {
        put_past_from(std::max(last, past_kept_from_), now_.state, batch);
    }
    static_cast<void>(TRY(store_.engine().apply(batch)));
    past_kept_from_ = std::max(last, past_kept_from_);
    if (from_memory) {
        past_.drop_first();
    }
    return Trimmed{};
}

// A fence above the last write would stop feeds that lack nothing, and a cut could remove one that
// is not firm.
Result<std::optional<storage::Range>> StoreMachine::trim_journal(Hlc until) {
    const Hlc last =
        std::min(now_.seen.newest(), now_.state.is_home() ? time::kHlcMax : now_.cuts.firm);
    const Duration step = kept_for(now_.state.journal_ms) / kStepsOfAJournal;
    if (journal_trimmed_ >= last || journal_trimmed_.ahead_by(step) > until) {
        return std::nullopt;
    }
    until = std::min(until, last);
    const GroupId id = rows_id(now_.state);
    storage::Range old{storage::journal_key(id, {{journal_trimmed_.word + 1}}),
                       storage::journal_key(id, {{until.word + 1}})};
    const storage::Presence found = TRY(store_.engine().first(old.from, old.until)).presence;
    if (found == storage::Presence::kWouldBlock) {
        return old;
    }
    if (found == storage::Presence::kFound) {
        storage::Batch batch;
        fence_journal(id, until, batch);
        static_cast<void>(TRY(store_.engine().apply(batch)));
    }
    journal_trimmed_ = until;
    return std::nullopt;
}

// Writes the record too: names from after the record are noted again from the log, and must not be
// in the engine before older ones.
Result<void> StoreMachine::write_past_down() {
    storage::Batch batch;
    if (MUTANT(partition_past_goes_out_of_order)) {
        past_.write_down(rows_id(now_.state), batch);
    } else {
        add_record(batch);
    }
    static_cast<void>(TRY(store_.engine().apply(batch)));
    past_was_written();
    return {};
}

void StoreMachine::past_was_written() {
    if (!past_.empty() && past_written_from_.empty()) {
        past_written_from_ = storage::past_rows(rows_id(now_.state)).from;
    }
    past_.forget();
}

Task<void> Upkeep::trim() {
    for (;;) {
        co_await world_.sleep_aligned(kTrimEvery);
        reads_.forget_old_events();
        for (const GroupId group : host_.groups()) {
            // Errors are ignored: the next round resumes where this one stopped.
            static_cast<void>(follower_.note_closed(group));
            static_cast<void>(co_await trim(group));
            if (const StoreMachine* const machine = store_.find(group);
                machine != nullptr && machine->now().state.journal_ms > 0) {
                static_cast<void>(co_await trim_journal(group));
            }
        }
    }
}

Task<Result<void>> Upkeep::trim_journal(GroupId id) {
    static_cast<void>(CO_TRY(replicas_.here(id)));
    StoreMachine& machine = *store_.find(id);
    const Duration kept = kept_for(machine.now().state.journal_ms);
    const WallTime now = clock_.stamping_wall();
    if (machine.is_exact() && kept < now.time_since_epoch()) {
        if (auto missing = CO_TRY(machine.trim_journal(Hlc::at(now - kept)))) {
            CO_TRY(co_await store_.load_rows({*std::move(missing)}));
        }
    }
    co_return Result<void>();
}

// Does nothing while the log is replayed: what a later entry supersedes is still current then.
Task<Result<void>> Upkeep::trim(GroupId id) {
    for (;;) {
        static_cast<void>(CO_TRY(replicas_.here(id)));
        StoreMachine* const machine = store_.find(id);
        if (!machine->is_exact() || !machine->now().is_whole()) {
            co_return Result<void>();
        }
        const Duration kept = kept_for(machine->now().state.history_ms);
        const WallTime now = clock_.stamping_wall();
        if (kept >= now.time_since_epoch()) {
            co_return Result<void>();
        }
        if (machine->past_waiting() > options_.past_names_bytes_max) {
            CO_TRY(machine->write_past_down());
        }
        const Hlc until =
            std::min(Hlc::at(now - kept), held.contains(id) ? held.at(id) : time::kHlcMax);
        StoreMachine::Trimmed step = CO_TRY(machine->trim(until));
        if (step.all) {
            co_return Result<void>();
        }
        if (!step.missing.from.empty()) {
            CO_TRY(co_await store_.load_rows({std::move(step.missing)}));
        }
        co_await world_.pace(world::Share::kHalf);
    }
}

}  // namespace distkv::partition
