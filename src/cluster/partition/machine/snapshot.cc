// Saving and loading all of a partition.

#include "partition/machine/machine.h"
#include "partition/machine/saved_state.h"
#include "partition/upkeep/sum.h"

namespace distkv::partition {

using multiraft::Mark;

namespace {

constexpr std::size_t kBatchBytes = std::size_t{1} << 20;
constexpr std::size_t kSnapshotLoadBytes = std::size_t{1} << 20;
constexpr int kRowsAtOnce = 256;        // One step.
constexpr std::size_t kSpaceBytes = 4;  // The start of a row's name (storage/version_key.h).

}  // namespace

// The whole state at one moment.
struct StoreMachine::Whole {
    std::unique_ptr<storage::Snapshot> snapshot;
    Record record;
    Hlc past_from;
    GroupId rows_id;
    world::Share share;  // Of the reactor, for reading it.
};

Task<Result<StoreMachine::Whole>> StoreMachine::begin_save(bool may_be_mixed, world::Share share) {
    if (!is_exact() && !may_be_mixed) {
        co_return fail(Errc::kRetry, "the replica is still replaying its log");
    }
    if (!past_.empty()) {
        CO_TRY(write_past_down());  // The names are saved as rows.
    }
    CHECK(past_.empty(), "the snapshot has the names of all superseded versions");
    Whole whole{store_.engine().snapshot(), now_, past_kept_from_, rows_id(now_.state), share};
    if (!is_exact()) {
        whole.record.rows_until = {std::max(rows_until_.index, now_.rows_until.index),
                                   std::max(rows_until_.term, now_.rows_until.term)};
    }
    if (!whole.record.state.is_decided() || !whole.record.is_whole() || !is_exact()) {
        co_return whole;
    }
    // Check the state first: damage must not spread to other replicas.
    const auto keys = static_cast<std::uint64_t>(whole.record.counts.keys);
    const auto sum = CO_TRY(co_await sum_up(store_, whole.record.state, *whole.snapshot, share));
    if (sum.keys != keys) {
        co_return fail(Errc::kCorrupt, "the replica should have {} keys, but has {}", keys,
                       sum.keys);
    }
    co_return whole;
}

// A state with later rows cannot be checked, so it is refused at first. But a leader may be unable
// to commit, and so to apply the rest, until the member that needs this state has it.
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
    const Whole whole = CO_TRY(co_await begin_save(is_stuck(), share));
    PieceWriter out(sink);
    CO_TRY(co_await out.add(encode(whole.record)));
    const TakeNamed take = [&out](ByteView name, Bytes value) -> Task<Result<void>> {
        CO_TRY(co_await out.add(name));
        co_return co_await out.add(value);
    };
    for (storage::Range& rows : rows_of(whole.record)) {
        CO_TRY(co_await save_rows(store_, std::move(rows), whole, take));
    }
    CO_TRY(co_await out.finish());
    co_return whole.record.mark;
}

// The replica may be destroyed during the copy, so `this` is not touched after the first wait.
Task<Result<StoreMachine::Copy>> StoreMachine::copy(const TakeRow& take) {
    Store& store = store_;
    if (!now_.is_whole()) {
        co_return fail(Errc::kRetry, "the partition has not been copied to this region yet");
    }
    if (!now_.state.is_counted()) {
        co_return fail(Errc::kRetry, "the partition has just split, and is counting its keys");
    }
    const Whole whole = CO_TRY(co_await begin_save(false, world::Share::kHalf));
    CHECK(whole.record.is_whole());
    const GroupState& state = whole.record.state;
    using enum Copied::Row::Of;
    std::map<Copied::Row::Of, storage::Range> ranges{
        {kKeys, storage::slots(state.space(), state.slots)},
        {kPast, storage::past_rows(whole.rows_id)}};
    if (state.journal_ms > 0) {
        ranges[kJournal] = storage::journal_rows(whole.rows_id);
    }
    for (const auto& [kind, rows] : ranges) {
        const std::size_t shared = kind == kKeys ? kSpaceBytes : rows.from.size();
        const TakeNamed pass_on = [&](ByteView name, Bytes value) -> Task<Result<void>> {
            return take({kind, Bytes(name.substr(shared)), std::move(value)});
        };
        CO_TRY(co_await save_rows(store, rows, whole, pass_on));
    }
    co_return Copy{whole.record, whole.past_from};
}

Task<Result<void>> StoreMachine::save_rows(Store& store, storage::Range rows, const Whole& whole,
                                           const TakeNamed& take) {
    const storage::Snapshot& snapshot = *whole.snapshot;
    const auto cursor = CO_TRY(store.engine().cursor(rows, &snapshot));
    auto place = CO_TRY(cursor->seek(rows.from));
    for (int n = 1; place != storage::Cursor::SeekResult::kEnd; ++n) {
        if (place == storage::Cursor::SeekResult::kWouldBlock) {
            CO_TRY(co_await store.engine().prefetch_ranges({rows}, kSnapshotLoadBytes, &snapshot));
            place = CO_TRY(cursor->seek(rows.from));
            continue;
        }
        rows.from = Bytes(cursor->key()) + '\0';  // Where to resume.
        CO_TRY(co_await take(ByteView(rows.from).substr(0, rows.from.size() - 1),
                             Bytes(cursor->value())));
        if (n % kRowsAtOnce == 0) {
            co_await store.world().pace(whole.share);
        }
        place = CO_TRY(cursor->next());
    }
    co_return Result<void>();
}

// Removes the old rows, and any that an interrupted load has left. From here on the record says
// where the rows are, and that nothing has been applied to them.
Task<Result<void>> StoreMachine::begin_load(const Record& saved) {
    storage::Batch batch;
    remove(rows_of(now_), batch);
    remove(rows_of(saved), batch);
    reset();
    // A concurrent flush or destroy() needs these too.
    now_.state = saved.state;
    now_.copying = saved.copying;
    add_record(batch);
    CO_TRY(co_await store_.apply(std::move(batch)));
    store_.pool().forget(saved.state.slots);
    co_return Result<void>();
}

Task<Result<void>> StoreMachine::load_rows(PieceReader& in, const Record& saved) {
    const std::vector<storage::Range> rows = rows_of(saved);
    const auto belongs_here = [&](const Bytes& name) {
        return std::ranges::any_of(
            rows, [&](const auto& range) { return range.from <= name && name < range.until; });
    };
    storage::Batch batch;
    for (;;) {
        std::optional<Bytes> name = CO_TRY(co_await in.next());
        if (!name) {
            break;
        }
        std::optional<Bytes> value = CO_TRY(co_await in.next());
        if (!value || !belongs_here(*name)) {
            co_return fail(Errc::kCorrupt, value ? "a snapshot has rows of another partition"
                                                 : "a snapshot ends with a row that has no value");
        }
        batch.put(*std::move(name), *std::move(value));
        if (batch.bytes() >= kBatchBytes) {
            co_await store_.world().pace(world::Share::kHalf);
            CO_TRY(co_await store_.apply(std::exchange(batch, {})));
        }
    }
    co_return co_await store_.apply(std::move(batch));
}

Task<Result<void>> StoreMachine::load(multiraft::Source& source, const Mark& mark) {
    PieceReader in(source);
    const std::optional<Bytes> saved = CO_TRY(co_await in.next());
    Record record = CO_TRY(decode_record(saved.value_or("")));
    if (record.mark != mark) {
        co_return fail(Errc::kCorrupt, "a snapshot is not the one that was announced");
    }
    CO_TRY(co_await begin_load(record));
    if (record.state.is_decided()) {
        CO_TRY(co_await load_rows(in, record));
    }
    CO_TRY(co_await open_past());
    now_ = std::move(record);
    written_ = LastWrites(now_.seen.newest());
    transacted_ = LastWrites(now_.transactions.last_commit());
    co_return co_await store_.flush();
}

Task<Result<bool>> StoreMachine::would_lose_by(multiraft::Source& snapshot) {
    PieceReader in(snapshot);
    const std::optional<Bytes> saved = CO_TRY(co_await in.next());
    const Record theirs = CO_TRY(decode_record(saved.value_or("")));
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
    written_ = transacted_ = LastWrites();
    rows_until_ = {};
    recorded_.reset();
    past_.forget();
    past_kept_from_ = {};
    past_written_from_.clear();
    journal_trimmed_ = {};
    audited_ = Audited{};
}

}  // namespace distkv::partition
