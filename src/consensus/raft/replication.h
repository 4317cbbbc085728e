// The leader's side of replication: it sends entries and heartbeats, tracks the progress of each
// member, and works out what a majority has answered (Raft 5.3). Only a leader uses it, except for
// held_by_all(), which followers learn from their leader.
//
// An entry is committed when a majority has it durably. The leader counts itself only as far as its
// own disk has come, so it may send an entry before it has written it. It counts only entries of
// its own term, because an older one can still be replaced although a majority has it (Raft 5.4.2).
//
// Answers to heartbeats carry three more promises: the round of heartbeats that a member has seen,
// the lease that it grants, and the ceiling that it has made durable. Each holds up to the value
// that a majority has reached, because any majority that elects a later leader meets that one.
// All progress begins anew with each term, so no answer to an earlier leadership is counted.
#pragma once

#include "raft/persistent_state.h"
#include "raft/progress.h"

namespace distkv::raft {

class Replication {
public:
    Replication(Context& context, PersistentState& state) : context_(context), state_(state) {}

    // The replica has won an election. Appends the term's first entry, and tells the members.
    void begin_term(Hlc stamp_floor);
    // Keeps exactly one Progress for each other member.
    void sync_progress();
    // Returns null for the leader itself, and for a replica that is not a member.
    [[nodiscard]] auto* find(this auto& self, ReplicaId id) {
        const auto found = self.progress_.find(id);
        return found == self.progress_.end() ? nullptr : &found->second;
    }

    void append(EntryKind kind, Body body);
    void send_appends();
    void send_heartbeats();
    // Sends heartbeats with a new read id, and returns that.
    std::uint64_t begin_round();
    // Tells all members the commit index for a last time.
    void say_goodbye();

    // Takes the answer to an append or a heartbeat. Returns false if it acknowledges nothing.
    bool take_answer(const Message& m);
    void take(Fetched& fetched);
    void take(const SnapshotSent& sent);
    void take(const PeerContact& contact);
    void take(const WantCeiling& want);

    void advance_commit();
    [[nodiscard]] bool has_committed_in_term() const { return state_.hard().commit >= term_start_; }
    [[nodiscard]] std::uint64_t match_of(ReplicaId id) const;
    [[nodiscard]] bool has_caught_up(ReplicaId id) const;
    // Whether the member has answered within the longest election timeout.
    [[nodiscard]] bool hears(ReplicaId id) const;
    [[nodiscard]] std::uint64_t confirmed_round() const;
    [[nodiscard]] MonoTime lease_until() const;
    void give_up_lease() { lease_given_up_ = true; }
    [[nodiscard]] bool has_given_up_lease() const { return lease_given_up_; }
    [[nodiscard]] Hlc ceiling() const;
    // Whether a majority of the present voters has promised every ceiling that a leader has used.
    [[nodiscard]] bool is_ceiling_promised() const { return ceiling() >= ceiling_used_; }

    [[nodiscard]] std::uint64_t held_by_all() const { return held_by_all_; }
    void learn_held_by_all(std::uint64_t index) { held_by_all_ = std::max(held_by_all_, index); }
    void hold_for_others(std::uint64_t index) { held_for_others_ = index; }

    // When the next heartbeats are due, and the next check that a quorum still answers.
    [[nodiscard]] MonoTime heartbeat_due() const { return heartbeat_due_; }
    [[nodiscard]] MonoTime check_due() const { return check_due_; }
    void check_at(MonoTime due) { check_due_ = due; }

    // Whether all members have all entries, and have been told that they are committed.
    [[nodiscard]] bool is_idle() const;
    void sleep();
    void wake();  // Does nothing if the leader is awake.

private:
    void send_appends(ReplicaId to, Progress& progress);
    bool send_append(ReplicaId to, Progress& progress);
    void send_append(ReplicaId to, Progress& progress, Position before, std::vector<Entry> entries);
    void tell_commit();
    void send_heartbeat(ReplicaId to, Progress& progress, bool wants_answer);
    bool take_append_answer(const Message& m, Progress& progress);
    bool take_heartbeat_answer(const Message& m, Progress& progress);
    void take_match(Progress& progress, std::uint64_t index);
    void take_lease(Progress& progress, MonoTime sent_at, Duration promised) const;
    // Returns a field of a member's progress, or `own` for the leader itself.
    template <class T>
    [[nodiscard]] T value_of(ReplicaId id, T Progress::* field, T own) const;

    Context& context_;
    PersistentState& state_;
    std::map<ReplicaId, Progress> progress_;
    std::uint64_t term_start_ = 0;  // The first entry of the term.
    MonoTime heartbeat_due_{};
    MonoTime learners_due_{};  // In a large group: the next heartbeat for its learners.
    MonoTime check_due_{};
    std::uint64_t read_id_ = 0;  // The last round. It rises over the whole life of the core.
    bool lease_given_up_ = false;
    mutable Hlc ceiling_used_;  // The most that ceiling() has returned, here or on earlier leaders.
    std::uint64_t held_by_all_ = 0;
    std::uint64_t held_for_others_ = UINT64_MAX;
};

}  // namespace distkv::raft
