#include "partition/machine/machine.h"

#include "base/overloaded.h"
#include "partition/machine/journal.h"
#include "partition/machine/staged.h"

namespace distkv::partition {

using multiraft::Mark;

namespace {

constexpr int kLookupsMax = 100;  // Bounds the retries when a prefetched row is dropped again.
constexpr std::size_t kPoolAppliesBytesMax = std::size_t{256} << 10;
constexpr std::size_t kPoolForgetsKeysMax = 4096;  // Forgetting their slots needs no lookups.
constexpr Duration kEmptyPast = std::chrono::minutes(10);

}  // namespace

StoreMachine::StoreMachine(Store& store, GroupId group)
    : store_(store), group_(group), events_(store.events_of(group)), life_(store.next_life()) {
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
        written_ = LastWrites(now_.seen.newest());
        transacted_ = LastWrites(now_.transactions.last_commit());
    }
    CO_TRY(co_await open_past());
    has_rows_ = !record.empty();
    opened_ = true;
    co_return now_.mark;
}

// Reads an entry that is to take effect, and adds it to the journal.
Result<void> StoreMachine::read_and_keep(ByteView bytes, Skimmed& into, Staged& staged) const {
    TRY(skim_entry(bytes, into));
    if (const GroupState& state = staged.state ? *staged.state : now_.state; state.journal_ms > 0) {
        add_to_journal(rows_id(state), staged.seen.newest(), into.entry, bytes, staged.batch);
    }
    return {};
}

Result<void> StoreMachine::stage(const raft::Entry& entry, Staged& staged) const {
    if (entry.kind != raft::EntryKind::kNormal) {
        return {};
    }
    const std::vector<ByteView> bundled = TRY(unbundle(entry.body.view()));
    staged.position = entry.position();
    staged.changes.reserve(bundled.size());
    for (Skimmed one; const ByteView bytes : bundled) {
        TRY(read_and_keep(bytes, one, staged));
        TRY(stage(one, entry.index, staged));
    }
    // An answer of another shape would end in a CHECK, before any checker could see it.
    const auto shape_of = [](const auto& done) {
        const Result<model::Reply> reply = decode_answer(done.answer);
        return std::pair(done.answer.size(), reply ? reply->answers.size() : 0);
    };
    if (MUTANT(partition_answers_the_neighbour) && bundled.size() > 1 &&
        shape_of(staged.done.back()) == shape_of(*std::prev(staged.done.end(), 2))) {
        std::swap(staged.done.back().answer, std::prev(staged.done.end(), 2)->answer);
    }
    return {};
}

// Stages an entry of this group's own log. stage_followed() does it for those of the home's log.
Result<void> StoreMachine::stage(Skimmed& one, std::uint64_t index, Staged& staged) const {
    const base::Overloaded by_kind{
        [&](Changes& changes) { return stage(changes.outcomes, one, staged); },
        [&](Clear& clear) { return stage(std::move(clear), one.entry, staged); },
        [&](const Configure& configure) { return stage(configure, index, staged); },
        [&](const Joined& joined) { return stage(joined, staged); },
        [&](const Recounted& recounted) { return stage(recounted, staged); },
        [&](Followed& followed) {
            return stage(staged.received.emplace_front(std::move(followed)), staged);
        },
        [&](Copied& copied) { return stage(std::move(copied), staged); },
        [&](const TakenBack& back) { return stage(back, index, staged); },
        [&](Merged& merged) {
            staged.seen.raise(merged.write);
            staged.seen.join(merged.adds_to_seen);
            if (merged.peering) {
                staged.peering = std::move(merged.peering);
            }
            return stage(std::span(&merged.outcome, 1), one, staged);
        },
        [&](const Closed& closed) {
            staged.cuts.firm = staged.cuts.firm_at(closed.until);
            staged.cuts.last_closed = closed.is_last ? closed.until : Hlc{};
            return Result<void>();
        },
        [&](const Audit&) {
            staged.audits = true;
            return Result<void>();
        }};
    return std::visit(by_kind, one.entry.what);
}

// `outcomes` has what the views lack, if the entry has any of that.
Result<void> StoreMachine::stage(std::span<Outcome> outcomes, const Skimmed& one,
                                 Staged& staged) const {
    const Entry& entry = one.entry;
    // A snapshot that began shortly before the first write must find the partition empty.
    if (staged.past_from.value_or(past_kept_from_) == Hlc{}) {
        const Hlc before = Hlc::at(entry.header.hlc.physical() - kEmptyPast);
        begin_past_at(staged.seen.empty() ? std::max(before, Hlc{1}) : entry.header.hlc, staged);
    }
    staged.note_stamp(entry.header);
    const GroupState& state = staged.state ? *staged.state : now_.state;
    for (std::size_t i = 0; i < one.views.size(); ++i) {
        const OutcomeView& view = one.views[i];
        Staged::Set& set = staged.sets.emplace_back(
            Staged::Set{.at = entry.header.hlc,
                        .space = state.space(),
                        .in = staged.position,
                        .first_change = staged.changes.size(),
                        .epoch = state.is_home() ? std::nullopt : std::optional(entry.header.epoch),
                        .writer = view.client.name,
                        .is_transacted = !outcomes.empty() && outcomes[i].commits()});
        TRY(storage::split_change_set(view.set, staged.changes));
        set.end_change = staged.changes.size();
        const std::span changes = staged.changes_of(set);
        const bool is_folded =
            set.is_transacted && storage::add_folded(staged.batch, set.space, view.set, changes);
        set.is_large = is_folded || (set.is_transacted && view.set.size() > kPoolAppliesBytesMax);
        if (!is_folded) {
            for (const storage::EncodedChange& change : changes) {
                TRY(storage::add_to(&staged.batch, set.space, change));
            }
        }
        staged.counts += view.adds;
        if (!staged.counts.is_possible()) {
            return fail(Errc::kCorrupt, "an entry removes more keys than exist");
        }
        Bytes answer(view.answer);
        if (LongReplies::is_long(answer) && !is_failure(answer)) {
            answer = store_.long_replies().keep_logged(group_, view.request, std::move(answer));
        }
        staged.done.emplace_back(view.request, view.needs_from, set.at, std::move(answer));
    }
    for (Outcome& outcome : outcomes) {
        outcome.raise_by_finish(staged.seen);
        for (TxnStep& step : outcome.steps) {
            staged.steps.emplace_back(entry.header.hlc, std::move(step));
        }
        if (!outcome.span.empty()) {
            staged.spans.push_back(outcome.span);
        }
        for (model::Event& message : outcome.messages) {
            staged.messages.emplace_back(entry.header.hlc, std::move(message));
        }
    }
    return {};
}

// Removes the keys and their past. The journal goes on.
Result<void> StoreMachine::stage(Clear clear, const Entry& entry, Staged& staged) const {
    staged.note_stamp(entry.header);
    GroupState without_journal = staged.state.value_or(now_.state);
    without_journal.journal_ms = 0;
    remove(rows_of(without_journal), staged.batch);
    staged.sets.clear();
    staged.clears = true;
    staged.counts = {.evicted = staged.counts.evicted};
    if (!without_journal.is_counted()) {
        staged.state = staged.state.value_or(now_.state);
        staged.state->uncounted->since = staged.position.index;
    }
    begin_past_at(entry.header.hlc, staged);
    staged.done.push_back({.id = entry.header.proposal,
                           .needs_from = clear.needs_from,
                           .at = entry.header.hlc,
                           .answer = std::move(clear.answer)});
    return {};
}

void StoreMachine::begin_past_at(Hlc stamp, Staged& staged) const {
    put_past_from(stamp, staged.state.value_or(now_.state), staged.batch);
    staged.past_from = stamp;
}

// Rows without a slot are named by a group id. While a group has its keys in its second space, it
// uses a second id for these rows.
GroupId StoreMachine::rows_id(const GroupState& state) const {
    const bool is_second = state.own_space == model::second_space_of(group_);
    return is_second ? GroupId{group_.value + model::kGroupIdMax + 1} : group_;
}

void StoreMachine::put_past_from(Hlc stamp, const GroupState& state, storage::Batch& batch) const {
    model::VersionVector kept;
    kept.raise({stamp, state.origin});
    batch.put(storage::threshold_key(rows_id(state)), storage::encode_threshold(kept));
}

// Adds to the record what a batch changes beside rows.
void StoreMachine::settle(Staged& staged, const Mark& after, Record& record) {
    if (has_passed(after.at, record.rows_until)) {
        record.rows_until = {};
    }
    if (staged.copied) {
        record.remembered = std::move(staged.copied->remembered);
        record.retries = std::move(staged.copied->retries);
        record.transactions = std::move(staged.copied->transactions);
        record.tenures = std::move(staged.copied->tenures);
    }
    for (const auto& [at, step] : staged.steps) {
        record.transactions.apply(step, at);
    }
    for (const Span& span : staged.spans) {
        record.spans.add(span);
    }
    for (const Tenures::Start& start : staged.starts) {
        record.tenures.go_on(start);
    }
    const Reigns& reigns = staged.reigns ? *staged.reigns : record.reigns;
    for (Staged::Done& done : staged.done) {
        if (done.is_taken_back) {
            record.retries.remove(done.id);
            record.remembered.remove(done.id);
            continue;
        }
        if (!is_failure(done.answer)) {
            record.retries.add(done.id, reigns.at(done.at));
        }
        record.remembered.add(done.id, done.needs_from, done.at, std::move(done.answer));
    }
    record.seen = staged.seen;
    record.cuts = staged.cuts;
    record.causes.join(staged.causes);
    if (staged.peering) {
        record.peering = *staged.peering;
    }
    if (staged.reigns) {
        record.reigns = *staged.reigns;
    }
    if (staged.state) {
        record.state = *staged.state;
        record.causes = record.state.rules().has_peers ? record.causes : model::RegionStamps();
    }
    record.followed = staged.followed.value_or(record.followed);
    record.copying = staged.copying.value_or(record.copying);
    record.counts = staged.counts;
    record.mark = after;
}

// After a crash, the rows alone do not say which partition owns them, or which of two spaces to
// read. So a batch that changes either also writes the record.
Record StoreMachine::add_next_record(Staged& staged, const Mark& after) {
    Record next = now_;
    settle(staged, after, next);
    Past past = staged.clears ? Past() : past_;
    note_past(staged, past);
    past.write_down(rows_id(next.state), staged.batch);
    staged.batch.put(storage::partition_key(group_), encode(next));
    return next;
}

void StoreMachine::note_past(const Staged& staged, Past& past) {
    for (const Staged::Set& set : staged.sets) {
        past.note(set.at, staged.changes_of(set), set.epoch, set.is_transacted);
    }
}

// Brings what memory holds about keys up to date with a batch that the engine has taken.
void StoreMachine::note_keys(const Staged& staged) {
    if (staged.clears) {
        store_.pool().forget(staged.state.value_or(now_.state).slots);
        past_.forget();
    }
    const bool by_key = (now_.state.has_standbys || now_.state.commit_wait) && !staged.clears;
    if (!by_key) {
        written_ = LastWrites(staged.seen.newest());
    }
    for (const Staged::Set& set : staged.sets) {
        const std::span changes = staged.changes_of(set);
        if (!set.is_large) {
            store_.pool().apply(group_, {set.in.term, set.in.index, set.at}, set.space, changes);
        }
        for (const storage::EncodedChange& change : changes) {
            if (set.is_large && changes.size() <= kPoolForgetsKeysMax) {
                store_.pool().forget(storage::PartName{set.space, change.slot, change.key});
            } else if (set.is_large) {
                store_.pool().forget(model::SlotRange{change.slot, {change.slot.value + 1}});
            }
            if (by_key) {
                written_.add(change.key, set.at);
            }
        }
    }
    if (staged.takes_back) {
        store_.pool().forget(now_.state.slots);
        written_ = LastWrites(staged.seen.newest());
    }
}

Result<void> StoreMachine::apply(std::span<const raft::Entry> entries, const Mark& after) {
    CHECK(entries.empty() || entries.front().index > now_.mark.at.index,
          "an entry is applied once");
    CHECK(entries.empty() || entries.back().index <= after.at.index);
    Staged staged;
    staged.batch = std::move(store_.spare_batch);
    staged.batch.set_rows_at_once(store_.engine().rows_at_once());
    staged.counts = now_.counts;
    staged.seen = now_.seen;
    staged.cuts = now_.cuts;
    for (const raft::Entry& entry : entries) {
        TRY(stage(entry, staged));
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
    note_keys(staged);
    // A Clear has passed these by, or another leader has replaced their entries.
    store_.pool().drop_pending(group_, {after.at.term, after.at.index, time::kHlcMax});
    note_events(staged);
    past_kept_from_ = staged.past_from.value_or(past_kept_from_);
    if (next) {
        const bool moved = next->state.own_space != now_.state.own_space;
        now_ = *std::move(next);
        past_.forget();
        if (moved || staged.clears || past_written_from_.empty()) {
            past_written_from_ = storage::past_rows(rows_id(now_.state)).from;
        }
    } else {
        note_past(staged, past_);
        settle(staged, after, now_);
    }
    if (staged.clears) {
        transacted_ = LastWrites(now_.transactions.last_commit());
    }
    if (!staged.steps.empty()) {
        note_steps(staged);
    }
    store_.applied().wake_all();
    // The audit is the last entry (ends_batch()). An inexact replica reports that (audit.cc).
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

// Returns all rows but the record: those of the keys, those of their past, and the journal.
std::vector<storage::Range> StoreMachine::rows_of(const GroupState& of) const {
    if (!of.is_decided()) {
        return {};
    }
    const Bytes past_from = storage::threshold_key(rows_id(of));
    std::vector<storage::Range> rows{storage::slots(of.space(), of.stored_slots()),
                                     {past_from, past_from + '\0'},
                                     storage::past_rows(rows_id(of))};
    if (of.journal_ms > 0) {
        rows.push_back(storage::journal_rows(rows_id(of)));
    }
    return rows;
}

std::vector<storage::Range> StoreMachine::rows_of(const Record& of) const {
    std::vector<storage::Range> rows = rows_of(of.state);
    if (of.copying.next_piece > 0) {
        std::ranges::move(rows_of(with_spare_space(of.state)), std::back_inserter(rows));
    }
    return rows;
}

void StoreMachine::remove(std::vector<storage::Range> ranges, storage::Batch& batch) {
    for (storage::Range& rows : ranges) {
        batch.remove_range(std::move(rows.from), std::move(rows.until));
    }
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
    remove(rows_of(now_), batch);
    reset();
    opened_ = false;  // Later flushes write no record of it.
    CO_TRY(co_await store_.apply(std::move(batch)));
    CO_TRY(co_await store_.engine().flush());
    store_.being_removed().erase(group_);
    has_rows_ = false;
    co_return Result<void>();
}

}  // namespace distkv::partition
