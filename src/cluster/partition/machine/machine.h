// The state of one partition, as the host of its group sees it. It blindly applies what the leader
// has evaluated, and saves and loads the whole state.
//
// Its record is written with the first rows that it may have, and then before each flush of the
// engine. So after a crash it is always known which partition owns the rows.
#pragma once

#include "multiraft/machine.h"
#include "partition/machine/past.h"
#include "partition/machine/saved_state.h"
#include "partition/machine/store.h"
#include "partition/state/entry.h"
#include "partition/state/record.h"
#include "partition/write/gone_keys.h"
#include "storage/checksum.h"
#include "storage/threshold.h"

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
    using TakeRow = std::function<Task<Result<void>>(Copied::Row)>;
    struct Copy {
        Record record;
        Hlc past_from;
    };
    Task<Result<Copy>> copy(const TakeRow& take);
    // Checks that every replica of this group could apply the piece.
    [[nodiscard]] Result<void> check(const Copied& copied) const;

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
    [[nodiscard]] Hlc last_written(ByteView key) const { return written_.last_written(key); }
    [[nodiscard]] const LastWrites& written() const { return written_; }

    // Returns a stamp no earlier than the entry of the last transaction that wrote that key.
    [[nodiscard]] Hlc last_transacted(ByteView key) const {
        return now_.transactions.last_commit() == Hlc{}
                   ? Hlc{}
                   : std::min(transacted_.last_written(key), now_.seen.newest());
    }

    // The past can be read from this stamp on; 0 means not at all.
    [[nodiscard]] Hlc past_kept_from() const { return past_kept_from_; }
    // Checks that the state as of that moment is still kept. kInvalid says from when on it is.
    [[nodiscard]] Result<void> check_past(Hlc as_of) const;

    // trim() removes versions that were superseded by `until`, one bounded step per call. It
    // returns kRetry if the engine takes no writes.
    struct Trimmed {
        bool all = false;        // There is nothing more to remove.
        storage::Range missing;  // Not empty: bring this into memory first.
    };
    Result<Trimmed> trim(Hlc until);
    // Bytes of names that await removal in memory. write_past_down() moves them to the engine.
    [[nodiscard]] std::size_t past_waiting() const { return past_.bytes(); }
    Result<void> write_past_down();
    void past_was_written();

    // Removes the journal up to about that stamp. Returns what must come into memory first, if any.
    Result<std::optional<storage::Range>> trim_journal(Hlc until);
    // The id under which the store has the rows without a slot.
    [[nodiscard]] GroupId rows_id(const GroupState& state) const;

    // The last audit in the log: a state that is to be summed up (audit.cc).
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
    struct Staged;

    Result<void> stage(const raft::Entry& entry, Staged& staged) const;
    Result<void> stage(Skimmed& one, std::uint64_t index, Staged& staged) const;
    Result<void> read_and_keep(ByteView bytes, Skimmed& into, Staged& staged) const;
    Result<void> stage_followed(Skimmed& one, Staged& staged) const;
    Result<void> stage(const Configure& configure, std::uint64_t index, Staged& staged) const;
    void stage_new_mode(const GroupState& before, Staged& staged) const;
    void stage_split(const GroupState& before, Staged& staged) const;
    Result<void> stage(const Recounted& recounted, Staged& staged) const;
    Result<void> stage(const Joined& joined, Staged& staged) const;
    Result<void> stage(const Followed& followed, Staged& staged) const;
    Result<void> stage(const TakenBack& back, std::uint64_t index, Staged& staged) const;
    Result<void> stage(Copied copied, Staged& staged) const;
    Result<void> stage_last(const Copied& copied, Staged& staged) const;
    [[nodiscard]] GroupState with_spare_space(GroupState state) const;
    [[nodiscard]] Result<Bytes> name_of(const Copied::Row& row, const GroupState& state) const;
    Result<void> stage(std::span<Outcome> outcomes, const Skimmed& one, Staged& staged) const;
    Result<void> stage(Clear clear, const Entry& entry, Staged& staged) const;
    void begin_past_at(Hlc stamp, Staged& staged) const;
    Task<Result<Bytes>> own_row(Bytes key);
    Task<Result<void>> open_past();
    void reset();
    void note_keys(const Staged& staged);
    void note_steps(const Staged& staged);
    void note_events(Staged& staged);
    static void settle(Staged& staged, const multiraft::Mark& after, Record& record);
    static void note_past(const Staged& staged, Past& past);
    Record add_next_record(Staged& staged, const multiraft::Mark& after);
    static void remove(std::vector<storage::Range> ranges, storage::Batch& batch);
    [[nodiscard]] std::vector<storage::Range> rows_of(const GroupState& of) const;
    [[nodiscard]] std::vector<storage::Range> rows_of(const Record& of) const;
    [[nodiscard]] storage::Range rows_of(const GroupState& state, Copied::Row::Of kind) const;
    void put_past_from(Hlc stamp, const GroupState& state, storage::Batch& batch) const;
    struct Whole;
    bool is_stuck();
    Task<Result<Whole>> begin_save(bool may_be_mixed, world::Share share);
    using TakeNamed = std::function<Task<Result<void>>(ByteView name, Bytes value)>;
    static Task<Result<void>> save_rows(Store& store, storage::Range rows, const Whole& whole,
                                        const TakeNamed& take);
    Task<Result<void>> begin_load(const Record& saved);
    Task<Result<void>> load_rows(PieceReader& in, const Record& saved);

    Store& store_;
    GroupId group_;
    GroupEvents& events_;
    bool opened_ = false;   // If false, the engine may have a record not reflected here.
    bool has_rows_ = true;  // The engine may have rows or a record of this group.
    std::uint64_t life_;
    Record now_;
    raft::Position rows_until_;  // The rows contain no entry beyond it.
    std::optional<std::pair<std::uint64_t, MonoTime>> asked_;  // To save that index, since.
    LastWrites written_;  // Tells keys apart only with standbys or commit-wait.
    LastWrites transacted_;
    Past past_;
    Hlc past_kept_from_;       // 0: none is kept.
    Bytes past_written_from_;  // No row of past_rows() is before it; empty: there are none.
    Hlc journal_trimmed_;      // Until then, since this process has the replica.
    Audited audited_;
    std::optional<multiraft::Mark> recorded_;  // The mark of the last durable record.
};

}  // namespace distkv::partition
