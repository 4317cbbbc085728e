// The persistent state of a replica: its term, its vote, its log and its membership. This class
// changes them in memory, asks the owner to write them, and knows how much of them is durable.
//
// The paper writes before it answers. Here the replica goes on working, and a message that promises
// something (a vote, an acknowledgement, a ceiling) is held until the storage has answered the
// Persist that makes it true. So a peer never hears a promise that a crash could undo. If the term
// changes meanwhile, the message is dropped. Otherwise the old term's leader could commit entries
// that a newer leader, for which this replica may have voted, has never seen.
//
// The commit index need not be durable, since the leader tells it again. There is one exception: a
// membership takes effect only after the commit index that covers it is durable. Otherwise a
// replica with *two* newer memberships in its log could restart with the one before them, and elect
// a leader with a majority that overlaps no majority of the newest.
#pragma once

#include "raft/context.h"
#include "raft/log.h"

namespace distkv::raft {

// What a replica finds when it starts.
struct Start {
    HardState hard_state;
    Position cut;           // The last entry removed from the log; its state is in the store.
    Membership membership;  // As of `cut`, or of the creation of the group.
    std::vector<Entry>
        entries;  // After `cut`. Applied entries may lack bodies, except membership entries.
    std::uint64_t applied = 0;  // Durably applied by the store; at least cut.index.

    // Entries that the disk has damaged. The replica must not vote or lead before it has them back.
    // (If the hard state itself is lost, the replica can only come back under a new id.)
    struct Damage {
        std::uint64_t first = 0;
        std::uint64_t last = 0;
    };
    std::optional<Damage> damage;
};

class PersistentState {
public:
    PersistentState(Context& context, const Start& start);

    [[nodiscard]] const HardState& hard() const { return hard_; }
    [[nodiscard]] const HardState& durable() const { return durable_; }
    [[nodiscard]] const Log& log() const { return log_; }
    [[nodiscard]] std::uint64_t durable_last() const { return durable_last_; }
    [[nodiscard]] const Membership& membership() const { return membership_; }
    [[nodiscard]] std::uint64_t membership_index() const { return membership_index_; }
    [[nodiscard]] const std::optional<SnapshotMeta>& snapshot() const { return snapshot_; }
    [[nodiscard]] bool is_repairing() const { return hard_.repair.index > 0; }
    // Returns the index of the first change of the membership that is not in effect yet.
    [[nodiscard]] std::optional<std::uint64_t> pending_change() const;

    // Changes. Each is durable only after a later Persist.
    void begin_term(std::uint64_t term);
    void vote_for(ReplicaId candidate);
    void raise_ceiling(Hlc ceiling);
    void set_repair(Position repair);
    void append(Entry entry) { log_.append(std::move(entry)); }
    void extend_last(ByteView more) { log_.extend_last(more); }
    void truncate(std::uint64_t from);
    void install(const SnapshotMeta& snapshot);
    void commit_to(std::uint64_t index);
    void persist_every_commit(bool on) { persists_every_commit_ = on; }

    // Puts the last committed membership into effect, if its commit is durable. Both return whether
    // membership_index() has advanced. After a cut it does so even though the members are the same.
    bool adopt_membership();
    bool cut_to(std::uint64_t index);
    // Drops cached entries from memory. Those above `keep_above` stay, as do those not yet durable.
    void shrink(std::uint64_t keep_above);

    // Returns a message from this replica, in its present term.
    [[nodiscard]] Message message(MessageKind kind, ReplicaId to) const;
    void send_now(Message m) { context_.effects.send.push_back(std::move(m)); }
    void send_when_durable(Message m);   // Waits for the whole present state.
    void send_when_promised(Message m);  // Waits for term, vote and ceiling only.
    // Returns the held messages that need wait no longer, in their order.
    std::vector<Message> release();

    // Hands what has changed to the storage. Returns false during the pause after a refusal.
    bool ask_for_persist();
    // Both return false for a stale answer, which changes nothing.
    bool take(const Persisted& answer);
    bool take(const PersistRefused& answer);
    [[nodiscard]] bool is_refused() const { return refused_; }
    [[nodiscard]] bool is_all_durable() const { return !is_dirty() && flights_.empty(); }
    [[nodiscard]] bool can_persist_more() const { return is_dirty() && !refused_ && has_room(); }
    [[nodiscard]] MonoTime next_tick() const;

private:
    struct Flight {  // A Persist that has not been answered.
        std::uint64_t sequence = 0;
        Position said;           // Its last entry, as it was sent.
        std::uint64_t last = 0;  // Its last entry that has not been replaced since.
        std::optional<HardState> hard_state;
        std::optional<SnapshotMeta> snapshot;
    };
    struct Held {  // A message that waits until Persist `sequence` is durable.
        std::uint64_t sequence = 0;
        Message message;
    };

    [[nodiscard]] bool is_dirty() const;
    [[nodiscard]] bool has_room() const { return flights_.size() < context_.options.persists_max; }
    [[nodiscard]] std::uint64_t next_sequence() const { return sequence_ + (is_dirty() ? 1 : 0); }
    void hold(std::uint64_t sequence, Message m);
    Persist next_persist();
    void landed(Flight& flight);

    Context& context_;
    HardState hard_;
    Membership membership_;               // The membership in effect.
    std::uint64_t membership_index_ = 0;  // The log index that decided it.
    Log log_;
    std::optional<SnapshotMeta> snapshot_;  // Set until its installation is durable.
    bool persists_every_commit_ = false;

    // What the storage has not been asked for yet.
    bool promise_dirty_ = false;
    bool commit_dirty_ = false;     // The commit index must become durable.
    std::uint64_t asked_last_ = 0;  // Entries up to here were handed to the storage.
    bool snapshot_asked_ = false;

    // What is under way.
    std::uint64_t sequence_ = 0;          // The number of the last Persist handed out.
    std::uint64_t promise_sequence_ = 0;  // The last Persist with a new term, vote or ceiling.
    std::deque<Flight> flights_;
    std::deque<Held> held_;
    bool refused_ = false;  // The storage currently refuses writes.
    MonoTime persist_again_{};

    // What is durable.
    std::uint64_t durable_sequence_ = 0;
    std::uint64_t durable_last_ = 0;
    HardState durable_;
};

}  // namespace distkv::raft
