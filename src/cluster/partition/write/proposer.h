// Makes the entries that change keys, at the leader: gives them stamps, appends them to the Raft
// log, and notes them as pending, so that the next write can build on them before they are applied.
//
// Stamps ascend along the log, and lie above all that this leader or an earlier one has promised to
// readers. To keep that true, a caller must not wait between taking a stamp and appending its
// entry. The caller also checks that the group may write at all (writes.h).
#pragma once

#include "partition/replica/local_replicas.h"

namespace distkv::partition {

// A request without an id is upkeep. No client hears of it, and it goes on without a clock bound.
bool follows_true_time(const GroupState& state, const model::Request& request);
// Returns the result of a request that waits for the entry with that index; 0 means for none.
TryResult pending_write(const Leading& leading, const GroupState& state,
                        const model::Request& request, std::uint64_t index, model::Reply&& reply);

class Proposer : OnReplicas {
public:
    explicit Proposer(LocalReplicas& replicas) : OnReplicas(replicas) {}

    // Reading the clock is costly, so all batches of one pass share a reading.
    void set_in_batch(bool is_in_batch) {
        is_in_batch_ = is_in_batch;
        has_expiry_time_ = false;
    }
    [[nodiscard]] bool is_in_batch() const { return is_in_batch_; }
    void end_pass() { now_.reset(); }

    // Returns a stamp above all that was stamped or promised here.
    [[nodiscard]] Hlc floor_for_locks(const Leading& leading, const LocalReplica& here);
    Result<void> stamp_above(Leading& leading, const LocalReplica& here, Hlc seen);
    // Both set the stamp, or return what to wait for.
    Result<std::optional<TryResult>> take_stamps(Leading& leading, const LocalReplica& here,
                                                 std::size_t count, Hlc& first);
    Result<std::optional<TryResult>> stamp_step(Leading& leading, const LocalReplica& here,
                                                Hlc above, Hlc& at);

    // Ends a request that has been evaluated: appends its entry, unless it needs none.
    Result<TryResult> finish(GroupId id, Leading& leading, const model::Request& request,
                             Evaluation& evaluation, model::Reply&& reply);
    Result<TryResult> clear(GroupId id, Leading& leading, const LocalReplica& here,
                            const model::Request& request);
    // Frees the loose locks, bars new ones, and returns what to wait for if a transaction is left.
    std::optional<TryResult> end_transactions(GroupId id, Leading& leading, const Record& record);
    // Appends a step of a transaction. `written` are the keys that the outcomes change.
    Result<PendingWrite> append_step(GroupId id, Leading& leading, const AttemptId& attempt, Hlc at,
                                     std::vector<Outcome> outcomes,
                                     const WrittenKeys& written = {});
    // Logs kOrphaned as the answer to each of these requests, so that no retry runs them.
    Result<raft::Position> append_refusals(GroupId id, Leading& leading, const LocalReplica& here,
                                           const std::set<model::ProposalId>& requests);
    // Returns the answer for the log: the encoded reply, or nothing (state/remembered.h).
    Bytes answer_to_log(GroupId id, const Leading& leading, const model::ProposalId& request,
                        const model::Reply& reply, bool has_changes = true);

    // Prepares the evaluation of a request at an active branch, with stamps from `first` on.
    void begin_active(Evaluation& evaluation, Leading& leading, const model::Request& request,
                      Hlc first);
    // Appends a Merged entry above that stamp, with what `make` does. It never waits.
    using MakeMerged = std::function<Result<void>(commands::Workspace&, Merged&)>;
    Result<TryResult> try_merged(GroupId id, Hlc above, const MakeMerged& make,
                                 const model::VersionVector& dependencies = {},
                                 const model::RegionStamps& causes = {});
    // Tries that until it has all rows, and waits until the entry is committed.
    Task<Result<void>> write_merged(GroupId id, MakeMerged make);

    [[nodiscard]] const auto& conflicts() const { return conflicts_; }
    [[nodiscard]] std::uint64_t expired() const { return expired_; }

    std::optional<WriteTimes> times;  // Set only while an explained request is evaluated.

private:
    [[nodiscard]] static Hlc stamped_until(const Leading& leading, const LocalReplica& here);
    [[nodiscard]] model::EntryHeader header_of(const Leading& leading, const GroupState& state,
                                               Hlc at) const;
    Result<std::uint64_t> append(GroupId id, Leading& leading, Entry& entry,
                                 const model::ProposalId& request,
                                 std::span<OutcomeView> views = {});
    Result<void> leave_out_long_replies(GroupId id, const Leading& leading, Entry& entry,
                                        std::span<OutcomeView> views);
    void note_pending(GroupId id, Leading& leading, const storage::LogPlace& at,
                      Evaluation& evaluation);
    void note_written(Leading& leading, const Record& record, Evaluation& evaluation);

    std::optional<time::ClockReading> now_;
    bool is_in_batch_ = false;
    bool has_expiry_time_ = false;  // The batch has raised Promises::expired_until().
    base::Encoder encoded_;         // The buffer of append().
    std::map<KeyspaceId, std::uint64_t> conflicts_;
    std::uint64_t expired_ = 0;
};

// Evicts keys of a partition with a memory limit (evict.cc). Returns nullopt if there is room, else
// what to wait for. `shrinks`: no write is waiting, so it goes all the way down to the limit.
Result<std::optional<TryResult>> make_room(LocalReplicas& replicas, Proposer& proposer,
                                           const LocalReplica& here, Leading& leading,
                                           const GroupState& state, bool shrinks);

}  // namespace distkv::partition
