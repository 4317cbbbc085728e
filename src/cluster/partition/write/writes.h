// A write, at the leader:
//     load what is wanted of its keys (overlay, tier, engine)   may wait for the disk, then again
//     evaluate, append, remember in the overlay                 in one step: nothing comes between
//     wait until it is applied, answer
// So commands take effect in the order in which they were evaluated, each on the outcome of all
// before it, and none waits for another.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "commands/workspace.h"
#include "partition/regions/standby_gate.h"
#include "partition/write/plain_sets.h"

namespace distkv::partition {

class Writes {
public:
    Writes(LocalReplicas& replicas, StandbyGate& standbys)
        : replicas_(replicas), standbys_(standbys) {}

    // The request must stay alive and in place until it is answered.
    world::Task<base::Result<model::Reply>> write(base::GroupId id, const model::Request& request);

    // The steps of write(), so that one task can have many writes under way. try_write() never
    // waits: it returns a PendingWrite, or what it needs first. begin_write() repeats it until
    // then; the request must have keys of this partition only.
    base::Result<Attempt> try_write(base::GroupId id, const model::Request& request) {
        return request.context.explanation == nullptr ? check_and_append(id, request)
                                                      : try_timed_write(id, request);
    }
    world::Task<base::Result<PendingWrite>> begin_write(base::GroupId id,
                                                        const model::Request& request);
    world::Task<base::Result<void>> await_write(base::GroupId id, const model::Context& context,
                                                PendingWrite& pending) {
        return pending.awaits_true_time ? await_entry_and_time(id, context, pending)
                                        : await_entry(id, context, pending);
    }

    // While a group has no room, requests that need more get kFull. Reads and removals continue, so
    // that users can make room, and so does the work that keeps the store itself small.
    void set_room(std::function<bool(base::GroupId)> has_room) { has_room_ = std::move(has_room); }

    // Sets a check for the writes that another node passes on.
    using CheckSender = std::function<base::Result<void>(base::NodeId)>;
    void set_sender_check(CheckSender check) { check_sender_ = std::move(check); }

    // Counts the values that merges here have put into the conflict log of each keyspace.
    [[nodiscard]] const auto& conflicts() const { return conflicts_; }
    // Counts the expired keys that leaders here have removed or replaced, outside transactions.
    [[nodiscard]] std::uint64_t expired() const { return expired_; }

    // Commits a new state of the group. Returns kInvalid if it has decided on another one.
    world::Task<base::Result<void>> configure(base::GroupId id, GroupState state);

    // For a sealed group that is led here: returns the stamp above which its successor must write.
    [[nodiscard]] base::Result<time::Hlc> promised(base::GroupId id);

    // Says which writes a home that is led here has. Retries of the others get kOrphaned.
    world::Task<base::Result<std::vector<Fate>>> judge(base::GroupId id,
                                                       std::vector<LostWrite> writes);

    // ---- For the steps of transactions (steps.cc). Those with an Attempt return what to wait for.

    // Returns a stamp above all that was stamped or promised here.
    [[nodiscard]] time::Hlc floor_for_locks(const Leading& leading, const LocalReplica& here);
    // Makes the checks of a client's write: for a standby, and for room.
    base::Result<std::optional<Attempt>> admit_step(base::GroupId id, Leading& leading,
                                                    const LocalReplica& here, bool needs_room);
    base::Result<std::optional<Attempt>> stamp_step(Leading& leading, const LocalReplica& here,
                                                    time::Hlc above, time::Hlc& at);
    // `written` are the keys that the outcomes change.
    base::Result<PendingWrite> append_step(base::GroupId id, Leading& leading,
                                           const AttemptId& attempt, time::Hlc at,
                                           std::vector<Outcome> outcomes,
                                           const WrittenKeys& written = {});
    // Appends a Merged entry above that stamp, with what `make` does. It never waits.
    using MakeMerged = std::function<base::Result<void>(commands::Workspace&, Merged&)>;
    base::Result<Attempt> try_merged(base::GroupId id, time::Hlc above, const MakeMerged& make,
                                     const model::VersionVector& dependencies = {},
                                     const model::RegionStamps& causes = {});
    // Tries that until it has all rows, and waits until the entry is committed.
    world::Task<base::Result<void>> write_merged(base::GroupId id, MakeMerged make);

    // Returns the answer for the log: the encoded reply, or nothing (machine/long_replies.h).
    base::Bytes answer_to_log(base::GroupId id, const Leading& leading,
                              const model::ProposalId& request, const model::Reply& reply,
                              bool has_changes = true);

private:
    // await.cc
    world::Task<base::Result<void>> await_entry(base::GroupId id, const model::Context& context,
                                                PendingWrite& pending);
    world::Task<base::Result<void>> await_entry_and_time(base::GroupId id,
                                                         const model::Context& context,
                                                         PendingWrite& pending);

    base::Result<Attempt> try_timed_write(base::GroupId id, const model::Request& request);
    void explain_entry(base::GroupId id, model::Explanation& into, const PendingWrite& pending);

    // write.cc
    base::Result<Attempt> check_and_append(base::GroupId id, const model::Request& request);
    [[nodiscard]] static time::Hlc stamped_until(const Leading& leading, const LocalReplica& here);
    std::optional<Attempt> make_way_for_clear(base::GroupId id, Leading& leading,
                                              const Record& record);
    [[nodiscard]] base::Result<void> check_request_id(const Leading& leading,
                                                      const model::Request& request) const;
    base::Result<void> stamp_above(Leading& leading, const LocalReplica& here, time::Hlc seen);
    base::Result<Attempt> clear(base::GroupId id, Leading& leading, const LocalReplica& here,
                                const model::Request& request);
    base::Result<Attempt> evaluate(base::GroupId id, Leading& leading, const LocalReplica& here,
                                   const model::Request& request);
    base::Result<Attempt> append_plain_sets(base::GroupId id, Leading& leading,
                                            const LocalReplica& here, const GroupState& state,
                                            const model::Request& request);
    [[nodiscard]] model::EntryHeader header_of(const Leading& leading, const GroupState& state,
                                               time::Hlc at) const;
    base::Result<std::uint64_t> append(base::GroupId id, Leading& leading, const Entry& entry,
                                       const model::ProposalId& request);
    base::Result<std::optional<Attempt>> take_stamps(Leading& leading, const LocalReplica& here,
                                                     std::size_t count, time::Hlc& first);
    static void note_pending(Leading& leading, std::uint64_t index, Evaluation& evaluation);
    base::Result<Attempt> finish(base::GroupId id, Leading& leading, model::EntryHeader header,
                                 const model::Request& request, Evaluation& evaluation,
                                 model::Reply reply);

    // steps.cc
    base::Result<Entry> without_long_replies(base::GroupId id, const Leading& leading, Entry entry);
    [[nodiscard]] static base::Result<void> check_standby(const GroupState& state);
    [[nodiscard]] base::Result<void> check_disks(base::GroupId id) const;

    // merged.cc
    void begin_active(Evaluation& evaluation, Leading& leading, const model::Request& request,
                      time::Hlc first);

    // evict.cc
    base::Result<std::optional<Attempt>> make_room(base::GroupId id, Leading& leading,
                                                   const LocalReplica& here,
                                                   const GroupState& state, bool shrinks);
    base::Result<std::optional<Attempt>> sample(base::GroupId id, Leading& leading,
                                                const GroupState& state);
    base::Result<Attempt> evict(base::GroupId id, Leading& leading, const LocalReplica& here,
                                const GroupState& state, std::uint64_t bytes);
    void note_written(Leading& leading, const Record& record, Evaluation& evaluation);

    LocalReplicas& replicas_;
    StandbyGate& standbys_;
    world::World& world_ = replicas_.world();
    multiraft::Host& host_ = replicas_.host();
    Store& store_ = replicas_.store();
    clock::DurableClock& clock_ = replicas_.clock();
    const PartitionOptions& options_ = replicas_.options();
    PlainSets plain_sets_;
    base::Encoder encoded_;            // The buffer of append().
    std::optional<WriteTimes> times_;  // Set only during try_timed_write().
    std::function<bool(base::GroupId)> has_room_ = [](base::GroupId) { return true; };
    CheckSender check_sender_ = [](base::NodeId) { return base::Result<void>(); };
    std::map<model::KeyspaceId, std::uint64_t> conflicts_;
    std::uint64_t expired_ = 0;
};

}  // namespace distkv::partition
