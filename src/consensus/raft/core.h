// Consensus for one group, as one replica sees it. The core is pure: it has no clock, no threads
// and no I/O. Everything comes in through step(), and goes out through take_effects().
//
// The work is done by the parts that doc.h lists. Each owns its state, and calls only parts that
// were built before it. The core routes inputs to them, and keeps the two rules on which they all
// rely. A message reaches a part only after its term has been compared with ours (Raft 5.1). And
// the parts for a leader act only while the replica leads, because every way of stepping down goes
// through become_follower().
//
// A proposal is never forwarded: entries carry stamps, and only the leader may stamp. The owner
// redirects the client instead.
//
// An idle group sleeps, and then needs no timers and no messages. The owner watches the contact
// between whole nodes instead, and wakes the core when the leader's node falls silent. Any message
// but kSleep wakes a follower too. Sleep can delay an election, but it lifts no promise.
#pragma once

#include "raft/applier.h"
#include "raft/election.h"
#include "raft/handover.h"
#include "raft/proposals.h"
#include "raft/reads.h"

namespace distkv::raft {

class Core {
public:
    // A voter that restarts waits out one lease before it votes: it may have promised one.
    Core(Options options, const Start& start, MonoTime now, base::Rng rng);
    Core(const Core&) = delete;  // Its parts refer to each other, so it cannot move either.
    Core& operator=(const Core&) = delete;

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
    // A *guarded* replica that has those entries notices this, and keeps them (guard.h). Pass the
    // wall time to turn the guard on, and nullopt to turn it off.
    void set_guard(MonoTime now, std::optional<WallTime> wall) { guard_.set(now, wall); }
    [[nodiscard]] bool is_guarded() const { return guard_.is_on(); }
    // Whether the leader of this term lacks what is committed here. The replica then ignores it.
    [[nodiscard]] bool has_diverged() const { return guard_.has_diverged(); }
    // Whether it was the only voter, and has heard from a later membership of its group. So it runs
    // on an old disk. It has then diverged for good, whether it is guarded or not.
    [[nodiscard]] bool is_outgrown() const { return guard_.is_outgrown(); }
    // Whether it is the only voter, and its log holds no change of that.
    [[nodiscard]] bool decides_alone() const { return guard_.decides_alone(); }
    // The owner calls this if a snapshot lacks what is committed here. The core cannot look inside.
    void diverge();

    [[nodiscard]] ReplicaId id() const { return context_.options.id; }
    [[nodiscard]] ReplicaId vote() const { return state_.hard().vote; }
    [[nodiscard]] Role role() const { return election_.role(); }
    [[nodiscard]] std::uint64_t term() const { return state_.hard().term; }
    [[nodiscard]] ReplicaId leader() const { return election_.leader(); }
    [[nodiscard]] std::uint64_t commit() const { return state_.hard().commit; }
    [[nodiscard]] const Membership& membership() const { return state_.membership(); }
    // The index of the entry that holds the membership in effect, or of a later cut of the log.
    [[nodiscard]] std::uint64_t membership_index() const { return state_.membership_index(); }
    [[nodiscard]] const Log& log() const { return state_.log(); }

    // The leader must not stamp, read or expire above this. Zero: it may do none of that yet.
    [[nodiscard]] Hlc ceiling() const { return leads() ? replication_.ceiling() : Hlc{}; }
    // The leader must not stamp at or below this: an earlier leader may have read there.
    [[nodiscard]] Hlc stamp_floor() const { return election_.stamp_floor(); }

    // Until this time the leader may answer reads without asking a quorum.
    [[nodiscard]] MonoTime lease_until() const {
        return leads() ? replication_.lease_until() : MonoTime::min();
    }

    // The log is durable up to this index on this replica. Leaderless reads collect this from a
    // quorum: see quorum_read.h.
    [[nodiscard]] std::uint64_t durable_last() const { return state_.durable_last(); }

    // An offered snapshot that is not yet installed.
    [[nodiscard]] const std::optional<SnapshotMeta>& snapshot_pending() const {
        return state_.snapshot();
    }

    [[nodiscard]] bool is_repairing() const { return state_.is_repairing(); }
    [[nodiscard]] bool is_asleep() const { return context_.asleep; }
    // On a sleeping follower: no other leader will ever stamp at or below this.
    [[nodiscard]] Hlc slept_ceiling() const { return follower_.slept_ceiling(); }
    // Whether this is an idle leader whose members have all entries and know they are committed.
    [[nodiscard]] bool can_sleep() const;

    // On the leader: whether that member could be a voter without delaying commits.
    [[nodiscard]] bool has_caught_up(ReplicaId id) const {
        return leads() && replication_.has_caught_up(id);
    }

    // All members have the log up to here. Some may still need the later entries.
    [[nodiscard]] std::uint64_t held_by_all() const { return replication_.held_by_all(); }

    // Tells the leader that a reader outside the group also needs the entries after `index`.
    void hold_for_others(std::uint64_t index) { replication_.hold_for_others(index); }

private:
    [[nodiscard]] bool leads() const { return role() == Role::kLeader; }
    [[nodiscard]] bool takes_proposals() const { return leads() && !handover_.is_under_way(); }
    [[nodiscard]] Result<Position> refusal() const;

    // The inputs that concern more than one part.
    void on(Message& m);
    void on(const Persisted& answer);
    void on(const PersistRefused& answer);
    void on(Fetched& fetched);
    void on(const Read& read);
    void on(const OfferSnapshot& offer);
    void on(const Cut& cut);
    void on(const Campaign&);
    void on(const ForgetLeader&);
    void on(const Sleep&);
    void tick();
    void wake();

    void handle(Message& m);
    void learn_commit(const Message& m);
    bool settle_terms(const Message& m);
    void refuse_old_term(const Message& m);
    void take_from_leader(Message& m);
    void take_from_follower(const Message& m);
    void release();

    void become_follower(std::uint64_t term, ReplicaId leader);
    void check_quorum();
    void settle_membership();
    void follow_membership();

    Context context_;
    PersistentState state_;
    Applier applier_;
    Guard guard_{context_, state_};
    Follower follower_{context_, state_, guard_};
    Election election_{context_, state_, guard_, follower_};
    Replication replication_{context_, state_};
    Handover handover_{context_, state_, replication_};
    Proposals proposals_{context_, state_, replication_};
    Reads reads_{context_, state_, replication_};
    bool touched_ = true;
};

}  // namespace distkv::raft
