#include "partition/machine/machine.h"

#include "partition/machine/staged.h"
#include "partition/machine/sum.h"

namespace distkv::partition {

using multiraft::Mark;

namespace {

constexpr int kLookupsMax = 100;  // Bounds the retries when a prefetched row is dropped again.

}  // namespace

StoreMachine::StoreMachine(Store& store, GroupId group)
    : store_(store), group_(group), keys_(store, group), life_(store.next_life()) {
    store_.enter(group_, *this);
}

StoreMachine::~StoreMachine() {
    store_.leave(group_);
}

// Reads one of the rows that the store keeps for itself. Returns empty bytes if there is none.
Task<Result<Bytes>> StoreMachine::own_row(Bytes key) {
    for (int attempt = 0; attempt < kLookupsMax; ++attempt) {
        storage::Lookup found = CO_TRY(store_.engine().get(key, nullptr));
        if (found.presence != storage::Presence::kWouldBlock) {
            co_return std::move(found.value);
        }
        std::vector<Bytes> keys;
        keys.push_back(key);
        CO_TRY(co_await store_.engine().prefetch(std::move(keys), nullptr));
    }
    co_return fail(Errc::kRetry, "the storage engine's cache is too small for the read");
}

Task<Result<Mark>> StoreMachine::open() {
    const Bytes record = CO_TRY(co_await own_row(storage::partition_key(group_)));
    if (!record.empty()) {
        now_ = CO_TRY(decode_record(record));
        recorded_ = now_.mark;
        keys_.begin_from(now_);
    }
    CO_TRY(co_await open_past());
    has_rows_ = !record.empty();
    opened_ = true;
    co_return now_.mark;
}

// After a crash, the rows alone do not say which partition owns them, or which of two spaces to
// read. So a batch that changes either also writes the record.
Record StoreMachine::add_next_record(Staged& staged, const Mark& after) {
    Record next = now_;
    staged.settle(after, next);
    Past past = staged.clears ? Past() : past_;
    staged.note_past(past);
    past.write_down(rows_id(next.state), staged.batch);
    staged.batch.put(storage::partition_key(group_), encode(next));
    return next;
}

Result<void> StoreMachine::apply(std::span<const raft::Entry> entries, const Mark& after) {
    CHECK(opened_, "entries build on the record that the engine has");
    CHECK(entries.empty() || entries.front().index > now_.mark.at.index,
          "an entry is applied once");
    CHECK(entries.empty() || entries.back().index <= after.at.index);
    Staged staged;
    staged.batch = std::move(store_.spare_batch);
    CHECK(staged.batch.empty(), "no rows of another group or of a refused run are written");
    staged.batch.set_rows_at_once(store_.engine().rows_at_once());
    staged.counts = now_.counts;
    staged.seen = now_.seen;
    staged.cuts = now_.cuts;
    Stager stager(group_, now_, past_.kept_from(), store_.long_replies(), staged);
    for (const raft::Entry& entry : entries) {
        TRY(stager.add(entry));
    }
    std::optional<Record> next;
    if (staged.needs_record || (staged.state && *staged.state != now_.state)) {
        next = add_next_record(staged, after);
    }
    if (!staged.batch.empty()) {
        has_rows_ = true;
        if (MUTANT(partition_moves_the_cursor_alone)) {
            now_.followed = staged.followed.value_or(now_.followed);
        }
        const auto applied = store_.engine().apply(staged.batch);
        if (!applied && applied.error().code == Errc::kCorrupt) {
            return std::unexpected(applied.error());
        }
        if (!applied) {  // No room, a stall, trouble with the disk: the log has it all.
            return fail(Errc::kRetry, applied.error().detail);
        }
    }
    staged.batch.clear();
    store_.spare_batch = std::move(staged.batch);
    if (staged.clears) {
        past_.forget();
    }
    keys_.note_keys(staged, now_);
    // Pending versions up to here are normally replaced by their applied ones. Any that are left
    // were dropped by a Clear, or belong to entries that another leader has replaced.
    store_.pool().drop_pending(group_, {after.at.term, after.at.index, time::kHlcMax});
    keys_.note_events(staged, now_);
    past_.keep_from(staged.past_from.value_or(past_.kept_from()));
    if (next) {
        const bool moved = next->state.own_space != now_.state.own_space;
        now_ = *std::move(next);
        past_.note_written_with_entries(rows_id(now_.state), moved || staged.clears);
    } else {
        staged.note_past(past_);
        staged.settle(after, now_);
    }
    CHECK(now_.mark.at == after.at, "the record covers exactly the entries that are applied");
    keys_.note_steps(staged, now_);
    store_.applied().wake_all();
    // An audit is the last entry of its batch (ends_batch()), so the state is now the one to sum
    // up. A replica whose rows are ahead of its record takes no snapshot, and Upkeep::sum_at() then
    // says that it has skipped the audit.
    if (staged.audits && now_.is_whole() &&
        (is_exact() || MUTANT(partition_audits_what_is_not_there))) {
        audited_ = Audited{.index = after.at.index,
                           .state = now_.state,
                           .keys_counted = static_cast<std::uint64_t>(now_.counts.keys),
                           .snapshot = store_.engine().snapshot(),
                           .sum = {}};
    }
    return {};
}

bool StoreMachine::ends_batch(const raft::Entry& entry) const {
    constexpr std::size_t kAuditBytesMax = 32;  // Rules out larger entries without decoding them.
    if (entry.kind != raft::EntryKind::kNormal || entry.body.size() > kAuditBytesMax) {
        return false;
    }
    const Result<Entry> decoded = decode_entry(entry.body.view(), {});
    return decoded && std::holds_alternative<Audit>(decoded->what);
}

void StoreMachine::add_record(storage::Batch& batch) {
    CHECK(opened_, "an empty record never replaces one that was not read");
    has_rows_ = true;
    batch.put(storage::partition_key(group_), encode(now_));
    past_.write_down(rows_id(now_.state), batch);
}

Task<Result<Mark>> StoreMachine::flush() {
    CHECK(opened_);
    const std::uint64_t wanted = now_.mark.at.index;
    const std::uint64_t life = life_;
    while (!recorded_ || recorded_->at.index < wanted) {
        CO_TRY(co_await store_.flush());
        if (life_ != life) {
            co_return fail(Errc::kRetry, "the replica was reset during the flush");
        }
    }
    co_return *recorded_;
}

// Only the record says which rows an earlier or lost replica has left. If the record is damaged,
// they cannot be found.
Task<Result<void>> StoreMachine::destroy() {
    if (!opened_) {
        const Result<Mark> opened = co_await open();
        if (!opened && opened.error().code == Errc::kRetry) {
            co_return std::unexpected(opened.error());
        }
    }
    if (!has_rows_ && !store_.being_removed().contains(group_)) {
        opened_ = false;
        co_return Result<void>();  // Nothing was stored. A flush would slow the other groups.
    }
    store_.being_removed().insert(group_);
    storage::Batch batch;
    batch.remove(storage::partition_key(group_));
    remove_rows(rows_.all_of(now_), batch);
    reset();
    opened_ = false;  // Later flushes write no record of it.
    CO_TRY(co_await store_.apply(std::move(batch)));
    CO_TRY(co_await store_.engine().flush());
    store_.being_removed().erase(group_);
    has_rows_ = false;
    co_return Result<void>();
}

// ---- The past

Task<Result<void>> StoreMachine::open_past() {
    const Bytes threshold = CO_TRY(co_await own_row(storage::threshold_key(rows_id(now_.state))));
    co_return past_.open(threshold, rows_id(now_.state));
}

Result<Past::Trimmed> StoreMachine::trim(Hlc until) {
    CHECK(is_exact(), "what a later entry supersedes is still current during a replay");
    return past_.trim(store_.engine(), rows_, now_, until);
}

// This writes the record too. After a crash, the entries behind the record are applied again, and
// their names are noted again. If the engine had some of those names already, versions could be
// removed out of order (past.h).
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

// ---- Saving and loading

Task<Result<FrozenState>> StoreMachine::freeze(bool may_be_mixed, world::Share share) {
    if (!is_exact() && !may_be_mixed) {
        co_return fail(Errc::kRetry, "the replica is still replaying its log");
    }
    if (!past_.empty()) {
        CO_TRY(write_past_down());  // The names are saved as rows.
    }
    CHECK(past_.empty(), "the snapshot has the names of all superseded versions");
    FrozenState frozen{store_.engine().snapshot(), now_, past_.kept_from(), rows_, share};
    if (!is_exact()) {
        frozen.record.rows_until = {std::max(rows_until_.index, now_.rows_until.index),
                                    std::max(rows_until_.term, now_.rows_until.term)};
    }
    if (!frozen.record.state.is_decided() || !frozen.record.is_whole() || !is_exact()) {
        co_return frozen;
    }
    // Check the state first: damage must not spread to other replicas.
    const auto keys = static_cast<std::uint64_t>(frozen.record.counts.keys);
    const auto sum = CO_TRY(co_await sum_up(store_, frozen.record.state, *frozen.snapshot, share));
    if (sum.keys != keys) {
        co_return fail(Errc::kCorrupt, "the replica should have {} keys, but has {}", keys,
                       sum.keys);
    }
    co_return frozen;
}

// A state whose rows are ahead of its record cannot be checked, so save() refuses it at first. But
// a leader may be unable to commit, and so to apply the rest, until the member that needs this
// state has it. So once nothing has been applied for a while, the state is saved as it is.
bool StoreMachine::is_stuck() {
    constexpr Duration kStuckAfter = std::chrono::seconds(3);
    const MonoTime now = store_.world().mono_now();
    if (!asked_ || asked_->first != now_.mark.at.index) {
        asked_ = {now_.mark.at.index, now};
    }
    return now - asked_->second >= kStuckAfter;
}

Task<Result<Mark>> StoreMachine::save(multiraft::Sink& sink) {
    const world::Share share = sink.is_for_repair ? world::Share::kHalf : world::Share::kTenth;
    const FrozenState frozen = CO_TRY(co_await freeze(is_stuck(), share));
    CO_TRY(co_await save_state(store_, frozen, sink));
    co_return frozen.record.mark;
}

// The replica may be destroyed during the copy, so `this` is not touched after the first wait.
Task<Result<StoreMachine::Copy>> StoreMachine::copy(const TakeRow& take) {
    Store& store = store_;
    if (!now_.is_whole()) {
        co_return fail(Errc::kRetry, "the partition has not been copied to this region yet");
    }
    const FrozenState frozen = CO_TRY(co_await freeze(false, world::Share::kHalf));
    CHECK(frozen.record.is_whole());
    CO_TRY(co_await copy_state(store, frozen, take));
    co_return Copy{frozen.record, frozen.past_from};
}

// Removes the old rows, and any that an interrupted load has left. From here on the record says
// where the rows are, and that nothing has been applied to them.
Task<Result<void>> StoreMachine::begin_load(const Record& saved) {
    storage::Batch batch;
    remove_rows(rows_.all_of(now_), batch);
    remove_rows(rows_.all_of(saved), batch);
    reset();
    // A concurrent flush or destroy() needs these too.
    now_.state = saved.state;
    now_.copying = saved.copying;
    add_record(batch);
    CO_TRY(co_await store_.apply(std::move(batch)));
    store_.pool().forget(saved.state.slots);
    co_return Result<void>();
}

Task<Result<void>> StoreMachine::load(multiraft::Source& source, const Mark& mark) {
    PieceReader in(source);
    Record record = CO_TRY(co_await read_record(in));
    if (record.mark != mark) {
        co_return fail(Errc::kCorrupt, "a snapshot is not the one that was announced");
    }
    CO_TRY(co_await begin_load(record));
    if (record.state.is_decided()) {
        CO_TRY(co_await load_state(store_, in, rows_.all_of(record)));
    }
    CO_TRY(co_await open_past());
    CHECK(now_.mark.at.index == 0, "nothing is applied while a snapshot is loaded");
    now_ = std::move(record);
    keys_.begin_from(now_);
    co_return co_await store_.flush();
}

Task<Result<bool>> StoreMachine::would_lose_by(multiraft::Source& snapshot) {
    PieceReader in(snapshot);
    const Record theirs = CO_TRY(co_await read_record(in));
    // In another reign the group may have given writes up by its own log.
    const bool is_comparable = theirs.mark.at.index > now_.mark.at.index &&
                               theirs.state.is_global && theirs.reigns == now_.reigns;
    if (!is_comparable) {
        co_return false;
    }
    co_return now_.tenures.fork(now_.seen.newest(), theirs.tenures, theirs.seen.newest())
        .has_value();
}

void StoreMachine::reset() {
    store_.pool().drop_pending(group_);
    store_.pool().forget(now_.state.slots);
    life_ = store_.next_life();
    now_ = Record();
    keys_.begin_from(now_);
    rows_until_ = {};
    recorded_.reset();
    past_ = Past();
    journal_ = JournalTrimmer();
    audited_ = Audited{};
}

}  // namespace distkv::partition
