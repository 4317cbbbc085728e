// Consensus for one group, as one replica sees it (Ongaro's Raft, with what the field has learnt
// since). Pure: no clock, no threads, no I/O; everything comes in through step() and goes out
// through take_effects().
//
//                    election timer            quorum of pre-votes         quorum of votes
//     follower ───────────────────► precandidate ─────────────► candidate ───────────────► leader
//        ▲                               │                          │                        │
//        └───────────────────────────────┴──────────────────────────┴────────────────────────┘
//          higher term; a leader of this term; no quorum heard for an election timeout; removed
//
// Three rules that other implementations have broken, and the files that enforce them:
//   - An acknowledgement covers what the append covered, prev + length, and no more  (follow.cc).
//   - A follower commits no further than what is verified to match its leader        (follow.cc).
//   - The core holds a promise back until the storage has made it durable, and drops it if the
//     term changes meanwhile                                                         (persist.cc).
//
// A proposal is never forwarded: entries carry stamps, and only the leader may stamp. The owner
// redirects.
#pragma once

#include "base/rng.h"
#include "raft/effects.h"
#include "raft/log.h"
#include "raft/membership.h"
#include "raft/progress.h"
#include "time/drift.h"
#include "time/timeouts.h"

namespace distkv::raft {

// A replica, seen from outside.

enum class Role : std::uint8_t { kFollower, kPreCandidate, kCandidate, kLeader };

struct Status {
    ReplicaId id;
    Role role = Role::kFollower;
    bool learner = false;  // Not a voter of the membership that is in effect.
    std::uint64_t term = 0;
    ReplicaId vote;
    ReplicaId leader;
    std::uint64_t commit = 0;
    std::uint64_t applied = 0;
    std::uint64_t first = 0;           // The first index that is still in the log.
    std::uint64_t last = 0;            // The last one; first - 1 when the log is empty.
    std::vector<std::uint64_t> terms;  // The term of each entry from `first` on.
    Membership membership;
};

struct Options {
    ReplicaId id;

    // heartbeat, election_min and election_max; from measured distance (time/timeouts.h). They may
    // change: set_timeouts().
    time::Timeouts timeouts;

    // The bound on the drift of any member's oscillator. Leases are shortened by it.
    time::Drift drift = time::kServerDrift;

    // Followers promise a lease with every heartbeat, and reads may use it. No promise exceeds
    // lease_max, and a restarted voter waits that long before it votes. So lease_max must not
    // shrink from one start to the next (unlike the timeouts, which are measured).
    bool leases = true;
    Duration lease_max = std::chrono::seconds(1);

    // Followers learn the commit index from the next append or heartbeat, and apply a little later.
    // This saves two of the six messages that a lone proposal costs with three voters.
    bool tells_commit_late = false;

    std::size_t message_bytes_max = std::size_t{1} << 20;   // A single entry may exceed it.
    std::size_t inflight_messages_max = 256;                // Per follower.
    std::size_t inflight_bytes_max = std::size_t{8} << 20;  // Per follower.
    std::size_t uncommitted_bytes_max = std::size_t{64}
                                        << 20;           // Then proposals are refused (kRetry).
    std::size_t apply_bytes_max = std::size_t{4} << 20;  // Handed out and not yet applied.
    std::size_t cache_bytes_max = std::size_t{4} << 20;  // Entries kept only as a cache.
    std::size_t reads_max = 10'000;                      // More pending reads get kRetry.
    std::size_t persists_max = 64;                       // In flight; more must wait.

    // Messages that wait for the disk; more are dropped. A candidate holds one for each member.
    std::size_t held_messages_max = 4096;
};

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

class Core {
public:
    // A voter that restarts waits out one lease before it votes: it may have promised one.
    Core(Options options, Start start, MonoTime now, base::Rng rng);

    // Feeds one input to the core. `now` never goes back.
    void step(MonoTime now, Input input);

    // Like stepping a Propose, but returns the position at once. The leader's next proposal follows
    // this one in the log, so it may build on it.
    Result<Position> propose(MonoTime now, std::vector<Body> bodies);

    // Adds to the body of the entry at `at`. Returns false, and adds nothing, unless that entry is
    // the last, and was proposed since effects were last taken: no disk or follower has it yet.
    [[nodiscard]] bool extend(Position at, ByteView more);

    // Whether the core was stepped since the last take_effects(). The effects may still be empty.
    [[nodiscard]] bool has_effects() const { return touched_; }
    Effects take_effects();

    // Returns when the next Tick is due; MonoTime::max() while the core sleeps.
    [[nodiscard]] MonoTime next_tick() const;

    // Also shortens running timers that would wait longer than the new timeouts.
    void set_timeouts(const time::Timeouts& timeouts);

    // A voter on an older copy of its disk can help to elect a leader that lacks committed entries.
    // A *guarded* replica that has those entries notices this, and keeps them (guard.cc). Pass the
    // wall time to turn the guard on, and nullopt to turn it off.
    void set_guard(MonoTime now, std::optional<WallTime> wall);
    [[nodiscard]] bool is_guarded() const { return wall_offset_.has_value(); }
    // Whether the leader of this term lacks what is committed here. The replica then ignores it.
    [[nodiscard]] bool has_diverged() const { return diverged_in_ == hard_state_.term; }
    // Whether it was the only voter, and has heard from a later membership of its group. So it runs
    // on an old disk. It has then diverged for good, whether it is guarded or not.
    [[nodiscard]] bool is_outgrown() const { return is_outgrown_; }
    // Whether it is the only voter, and its log holds no change of that.
    [[nodiscard]] bool decides_alone() const;
    // The owner calls this if a snapshot shows it. The core cannot look into one.
    void diverge();

    [[nodiscard]] Status status() const;
    [[nodiscard]] Role role() const { return role_; }
    [[nodiscard]] std::uint64_t term() const { return hard_state_.term; }
    [[nodiscard]] ReplicaId leader() const { return leader_; }
    [[nodiscard]] std::uint64_t commit() const { return hard_state_.commit; }
    [[nodiscard]] const Membership& membership() const { return membership_; }
    // The index of the entry that holds the membership in effect, or of a later cut of the log.
    [[nodiscard]] std::uint64_t membership_index() const { return membership_index_; }
    [[nodiscard]] const Log& log() const { return log_; }

    // The leader must not stamp, read or expire above this. Zero: it may do none of that yet.
    [[nodiscard]] Hlc ceiling() const;
    // The leader must not stamp at or below this: an earlier leader may have read there.
    [[nodiscard]] Hlc stamp_floor() const { return stamp_floor_; }

    // Until this time the leader may answer reads without asking a quorum.
    [[nodiscard]] MonoTime lease_until() const;

    // The log is durable up to this index on this replica. Leaderless reads collect this from a
    // quorum: see quorum_read.h.
    [[nodiscard]] std::uint64_t durable_last() const { return durable_last_; }

    // An offered snapshot that is not yet installed.
    [[nodiscard]] const std::optional<SnapshotMeta>& snapshot_pending() const { return snapshot_; }

    [[nodiscard]] bool is_repairing() const { return hard_state_.repair.index > 0; }
    [[nodiscard]] bool is_asleep() const { return asleep_; }
    // On a sleeping follower: no other leader will ever stamp at or below this.
    [[nodiscard]] Hlc slept_ceiling() const { return slept_ceiling_; }
    // Whether this is an idle leader whose members have all entries and know they are committed.
    [[nodiscard]] bool can_sleep() const;

    // On the leader: whether that member could be a voter without delaying commits.
    [[nodiscard]] bool has_caught_up(ReplicaId id) const;

    // All members have the log up to here. Some may still need the later entries.
    [[nodiscard]] std::uint64_t held_by_all() const { return held_by_all_; }

    // Tells the leader that a reader outside the group also needs the entries after `index`.
    void hold_for_others(std::uint64_t index) { held_for_others_ = index; }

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
    struct PendingRead {
        std::uint64_t ticket = 0;   // Set if our own owner asked.
        ReplicaId from;             // The replica that asked.
        std::uint64_t context = 0;  // A follower's id for the read.
        std::uint64_t read_id = 0;  // Confirmed once a quorum answers this round or a later one.
        std::uint64_t index = 0;
    };
    struct FollowerRead {
        std::uint64_t ticket = 0;
        MonoTime gives_up{};
    };
    struct Transferring {
        ReplicaId to;
        MonoTime gives_up{};
    };
    struct Handed {  // Entries handed to the owner to apply.
        std::uint64_t last = 0;
        std::size_t bytes = 0;
    };

    // core.cc: inputs
    void tick();
    void take(Message& m);
    void on(const Tick&) { tick(); }
    void on(Message& m) { take(m); }
    void on(const Persisted& answer);
    void on(const PersistRefused& answer);
    void on(const Applied& applied);
    void on(Fetched& fetched);
    void on(Propose& propose);
    void on(const ProposeChange& propose);
    void on(const Transfer& transfer);
    void on(const Read& read);
    void on(const WantCeiling& want);
    void on(const OfferSnapshot& offer);
    void on(const SnapshotSent& sent);
    void on(const Cut& cut);
    void on(const Campaign&);
    void on(const ForgetLeader&);
    void on(const Sleep&);
    void on(const Wake&);
    void on(const PeerContact& contact);
    void on(const LeaderContact& contact);
    void handle(Message& m);
    bool settle_terms(const Message& m);
    void refuse_old_term(const Message& m);
    [[nodiscard]] Message message(MessageKind kind, ReplicaId to) const;
    [[nodiscard]] Position committed() const;

    // persist.cc: what is durable, and what waits for it
    void send_now(Message m) { effects_.send.push_back(std::move(m)); }
    void send_when_durable(Message m);   // Waits for the whole current state.
    void send_when_promised(Message m);  // Waits for term, vote and ceiling only.
    void hold(std::uint64_t sequence, Message m);
    void release();
    void ask_for_persist();
    [[nodiscard]] bool is_dirty() const;
    [[nodiscard]] bool has_room() const { return flights_.size() < options_.persists_max; }
    [[nodiscard]] std::uint64_t next_sequence() const { return sequence_ + (is_dirty() ? 1 : 0); }
    void promise_changed() { promise_dirty_ = true; }
    Persist next_persist();
    void landed(Flight& flight);
    void after_landing();
    void truncate_log(std::uint64_t from);

    // apply.cc
    void hand_out();
    void hand_out(std::vector<Entry> entries);
    void take_fetched(Fetched& fetched);
    void commit_to(std::uint64_t index);
    void settle_membership();

    // elect.cc
    void become_follower(std::uint64_t term, ReplicaId leader);
    void become_leader();
    void campaign(bool forced);
    void begin_vote(Role role, bool forced);
    void take_vote_request(const Message& m);
    void take_vote_answer(const Message& m);
    void give_way(ReplicaId other);
    void learn_commit(const Message& m);
    [[nodiscard]] bool awaits_membership() const;
    void fail_reads();
    [[nodiscard]] bool may_campaign() const;
    [[nodiscard]] bool is_bound_to_leader(const Message& m) const;
    [[nodiscard]] bool is_up_to_date(const Message& m) const;
    void wait_for_election();

    // follow.cc
    void heard_leader(const Message& m);
    void take_append(Message& m);
    void take_heartbeat(const Message& m);
    void acknowledge(const Message& m, std::uint64_t matched);
    void reject_append(const Message& m);
    void check_repaired();

    // guard.cc
    [[nodiscard]] std::uint64_t next_term();
    [[nodiscard]] bool contradicts(Position theirs) const;
    [[nodiscard]] bool shows_later_membership(const Message& m) const;
    [[nodiscard]] std::uint64_t presumed_match() const;

    // replicate.cc
    void take_append_answer(const Message& m);
    void take_match(Progress& progress, std::uint64_t index);
    void take_heartbeat_answer(const Message& m);
    void send_appends();
    void send_appends(ReplicaId to, Progress& progress);
    bool send_append(ReplicaId to, Progress& progress);
    void send_append(ReplicaId to, Progress& progress, Position before, std::vector<Entry> entries);
    void tell_commit();
    void send_heartbeats();
    void send_heartbeat(ReplicaId to, Progress& progress, bool wants_answer);
    void append(EntryKind kind, Body body);
    void advance_commit();
    void take_lease(Progress& progress, MonoTime sent_at, Duration promised) const;
    [[nodiscard]] std::uint64_t match_of(ReplicaId id) const;
    void sync_progress();
    void check_quorum();

    // read.cc
    void begin_read(PendingRead read, bool may_use_lease);
    void confirm_reads();
    void ask_for_reads();
    void answer_read(const PendingRead& read);
    void refuse_read(const PendingRead& read, std::string why);
    void take_read_request(const Message& m);
    void take_read_answer(const Message& m);
    [[nodiscard]] bool has_committed_in_term() const;

    // change.cc
    [[nodiscard]] bool keeps_the_state(const Membership& next) const;
    void leave_joint();
    void removed_from_group();
    Result<Position> propose(std::vector<Body> bodies);
    [[nodiscard]] Result<Position> change(const Change& change);
    [[nodiscard]] std::optional<Error> refusal() const;

    // elect.cc: transfers
    Result<Position> begin_transfer(ReplicaId to);
    void continue_transfer();
    [[nodiscard]] ReplicaId better_leader() const;
    void prefer_priority();
    void take_transfer(const Message& m);

    // sleep.cc
    void wake();
    void take_sleep(const Message& m);

    Options options_;
    base::Rng rng_;
    MonoTime now_;

    HardState hard_state_;
    Membership membership_;               // The membership in effect.
    std::uint64_t membership_index_ = 0;  // The log index that decided it.
    Log log_;
    Role role_ = Role::kFollower;
    ReplicaId leader_;

    std::uint64_t sequence_ = 0;  // The number of the last Persist handed out.
    std::uint64_t durable_sequence_ = 0;
    std::uint64_t promise_sequence_ = 0;  // The last Persist with a new term, vote or ceiling.
    std::deque<Flight> flights_;
    std::deque<Held> held_;
    bool promise_dirty_ = false;
    bool commit_dirty_ = false;     // The commit index must become durable.
    std::uint64_t asked_last_ = 0;  // Entries up to here were handed to the storage.
    std::uint64_t durable_last_ = 0;
    HardState durable_;
    std::optional<SnapshotMeta> snapshot_;  // Set until its installation is durable.
    bool snapshot_asked_ = false;
    bool refused_ = false;  // The storage currently refuses writes.
    MonoTime persist_again_{};

    std::uint64_t applied_ = 0;
    std::uint64_t handed_ = 0;
    std::deque<Handed> handed_out_;
    std::size_t handed_bytes_ = 0;
    bool fetching_ = false;  // Entries to apply are being read from the disk.
    bool fetch_failed_ = false;
    MonoTime fetch_again_{};

    // State of followers and candidates.
    std::map<ReplicaId, bool> votes_;
    MonoTime election_due_{};
    MonoTime no_campaign_until_{};  // No campaign before this; others may reach more members.
    MonoTime promised_until_{};     // Before this time, the replica votes only for promised_to_.
    ReplicaId promised_to_;
    std::optional<MonoTime> leader_heard_;
    std::uint64_t verified_ = 0;  // Up to here the log matches that of this term's leader.
    std::map<std::uint64_t, FollowerRead> follower_reads_;
    std::uint64_t next_context_ = 0;

    std::optional<Duration> wall_offset_;       // If guarded: the wall time minus now_.
    std::optional<std::uint64_t> diverged_in_;  // A term.
    bool is_outgrown_ = false;

    // State of leaders.
    std::map<ReplicaId, Progress> progress_;
    std::uint64_t term_start_ = 0;  // The first entry of the term.
    MonoTime heartbeat_due_{};
    MonoTime learners_due_{};  // In a large group: the next heartbeat for its learners.
    MonoTime check_due_{};
    std::deque<std::pair<std::uint64_t, std::size_t>> uncommitted_;
    std::size_t uncommitted_bytes_ = 0;
    std::uint64_t shown_ = 0;  // The last index when effects were last taken.
    std::uint64_t read_id_ = 0;
    std::deque<PendingRead> reads_;
    bool reads_unsent_ = false;
    std::optional<Transferring> transfer_;
    bool lease_given_up_ = false;
    mutable Hlc ceiling_used_;
    Hlc stamp_floor_;

    std::uint64_t held_by_all_ = 0;
    std::uint64_t held_for_others_ = UINT64_MAX;
    bool asleep_ = false;
    Hlc slept_ceiling_;
    bool touched_ = true;
    Effects effects_;
};

}  // namespace distkv::raft
