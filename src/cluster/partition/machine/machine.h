// The state machine of one replica, as Raft sees it. It applies what the leader has evaluated
// without looking at a key, and saves and loads the whole state. It owns the record, and hands the
// work to its parts: Stager works out what entries do, AppliedKeys updates what memory knows of
// keys, Past and JournalTrimmer remove old rows, and saved_state.h moves rows to and from other
// nodes.
//
// The record is written with the first rows that the replica may have, and then before each flush
// of the engine. So after a crash it is always known which partition owns the rows.
#pragma once

#include "multiraft/machine.h"
#include "partition/machine/applied_keys.h"
#include "partition/machine/journal.h"
#include "partition/machine/saved_state.h"
#include "storage/checksum.h"

namespace distkv::partition {

class StoreMachine : public multiraft::Machine {
public:
    StoreMachine(Store& store, GroupId group);
    ~StoreMachine() override;

    Task<Result<multiraft::Mark>> open() override;
    Result<void> apply(std::span<const raft::Entry> entries, const multiraft::Mark& after) override;
    Task<Result<multiraft::Mark>> flush() override;
    [[nodiscard]] std::uint64_t durable() const override {
        return recorded_ ? recorded_->at.index : 0;
    }
    Task<Result<multiraft::Mark>> save(multiraft::Sink& sink) override;
    Task<Result<bool>> would_lose_by(multiraft::Source& snapshot) override;
    Task<Result<void>> load(multiraft::Source& source, const multiraft::Mark& mark) override;
    Task<Result<void>> destroy() override;

    // copy() passes all rows as they are now to `take`, for a branch in another region. It returns
    // the record and the beginning of the past that go with those rows.
    struct Copy {
        Record record;
        Hlc past_from;
    };
    Task<Result<Copy>> copy(const TakeRow& take);
    [[nodiscard]] Result<void> check(const Copied& copied) const {
        return rows_.check(copied, now_.state);
    }

    [[nodiscard]] bool ends_batch(const raft::Entry& entry) const override;
    void may_have_seen(raft::Position most) override { rows_until_ = most; }

    // Whether the rows match now(). After a crash they may be ahead of it until the log has been
    // replayed that far: rows that a later entry removes are there beside the rows that it writes.
    [[nodiscard]] bool is_exact() const {
        return has_passed(now_.mark.at, rows_until_) && has_passed(now_.mark.at, now_.rows_until);
    }

    // The record as of the last applied entry.
    [[nodiscard]] const Record& now() const { return now_; }

    // Returns a stamp between the last write to that key and the last write to any key.
    [[nodiscard]] Hlc last_written(ByteView key) const { return written().last_written(key); }
    [[nodiscard]] const LastWrites& written() const { return keys_.written(); }

    // Returns a stamp no earlier than the entry of the last transaction that wrote that key.
    [[nodiscard]] Hlc last_transacted(ByteView key) const {
        return now_.transactions.last_commit() == Hlc{}
                   ? Hlc{}
                   : std::min(keys_.transacted().last_written(key), now_.seen.newest());
    }

    // The past can be read from this stamp on; 0 means not at all.
    [[nodiscard]] Hlc past_kept_from() const { return past_.kept_from(); }
    // Checks that the state as of that moment is still kept. kInvalid says from when on it is.
    [[nodiscard]] Result<void> check_past(Hlc as_of) const {
        return now_.seen.empty() ? Result<void>() : past_.check(as_of);
    }

    Result<Past::Trimmed> trim(Hlc until);
    // Bytes of names that await removal in memory. write_past_down() moves them to the engine.
    [[nodiscard]] std::size_t past_waiting() const { return past_.bytes(); }
    Result<void> write_past_down();
    void past_was_written() { past_.note_written_down(rows_id(now_.state)); }

    // Removes the journal up to about that stamp. Returns what must come into memory first, if any.
    Result<std::optional<storage::Range>> trim_journal(Hlc until) {
        CHECK(is_exact(), "a replay would write rows below the fence again");
        return journal_.trim(store_.engine(), rows_id(now_.state), now_, until);
    }
    // The id under which the store has the rows without a slot.
    [[nodiscard]] GroupId rows_id(const GroupState& state) const { return rows_.id(state); }

    // The last audit in the log: a state that is to be summed up (upkeep/upkeep.cc).
    struct Audited {
        std::uint64_t index = 0;
        GroupState state;
        std::uint64_t keys_counted = 0;
        std::unique_ptr<storage::Snapshot> snapshot;  // Null once a task has taken it to sum it up.
        std::optional<storage::Checksum> sum;
    };
    [[nodiscard]] Audited& audited() { return audited_; }

    // For the store.
    [[nodiscard]] bool wants_record() const { return opened_ && recorded_ != now_.mark; }
    void add_record(storage::Batch& batch);
    void recorded(const multiraft::Mark& mark) { recorded_ = mark; }
    // Changes when the whole state is discarded. Anything recorded before that is void.
    [[nodiscard]] std::uint64_t life() const { return life_; }

private:
    Task<Result<Bytes>> own_row(Bytes key);
    Task<Result<void>> open_past();
    Record add_next_record(Staged& staged, const multiraft::Mark& after);
    bool is_stuck();
    Task<Result<FrozenState>> freeze(bool may_be_mixed, world::Share share);
    Task<Result<void>> begin_load(const Record& saved);
    void reset();

    Store& store_;
    GroupId group_;
    GroupRows rows_{group_};
    AppliedKeys keys_;
    bool opened_ = false;   // If false, the engine may have a record not reflected here.
    bool has_rows_ = true;  // The engine may have rows or a record of this group.
    std::uint64_t life_;
    Record now_;
    raft::Position rows_until_;  // The rows contain no entry beyond it.
    std::optional<std::pair<std::uint64_t, MonoTime>> asked_;  // To save that index, since.
    Past past_;
    JournalTrimmer journal_;
    Audited audited_;
    std::optional<multiraft::Mark> recorded_;  // The mark of the last durable record.
};

}  // namespace distkv::partition
