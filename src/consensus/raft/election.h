// The role of a replica, and the elections that change it (Raft 5.2, and 9.6 of the thesis).
//
//                    election timer            quorum of pre-votes         quorum of votes
//     follower ───────────────────► precandidate ─────────────► candidate ───────────────► leader
//        ▲                               │                          │                        │
//        └───────────────────────────────┴──────────────────────────┴────────────────────────┘
//          higher term; a leader of this term; no quorum heard for an election timeout; removed
//
// A term has at most one leader, because a replica votes once in a term and any two majorities
// meet. A vote counts only when it is durable, and that includes the candidate's own. The winner
// has all committed entries, because no replica votes for a log that is behind its own. A pre-vote
// changes no state, so a replica that cannot win does not depose a leader by raising the term.
//
// A leader's lease is safe because its followers promise not to vote for another replica meanwhile.
// The promises are not written down, so a restarted voter waits out the longest possible one. Only
// a *forced* election overrides them, and the leader gives up its lease before it asks for one.
#pragma once

#include "raft/follower.h"

namespace distkv::raft {

enum class Role : std::uint8_t { kFollower, kPreCandidate, kCandidate, kLeader };

class Election {
public:
    Election(Context& context, PersistentState& state, Guard& guard, Follower& follower);

    [[nodiscard]] Role role() const { return role_; }
    [[nodiscard]] ReplicaId leader() const { return leader_; }
    // The highest ceiling of the replicas that voted for this one.
    [[nodiscard]] Hlc stamp_floor() const { return stamp_floor_; }
    void become_follower(std::uint64_t term, ReplicaId leader);
    void forget_leader();

    // The election timer. Restarting or shortening it draws a random number.
    [[nodiscard]] MonoTime due() const { return due_; }
    void restart_timer();
    void shorten_timer();
    void stand_back_until(MonoTime until) { no_campaign_until_ = until; }

    // Begins an election if this replica may lead. Otherwise it only restarts the timer.
    void campaign(bool forced);
    // Returns true if this answer has made the replica the leader.
    bool take_vote_answer(const Message& m);
    // Whether a change is committed but not yet in effect. The replica must not campaign then: the
    // old majority could elect it against the new one.
    [[nodiscard]] bool awaits_membership() const;

    void take_vote_request(const Message& m);
    [[nodiscard]] bool is_bound_to_leader(const Message& m) const;
    void heard_leader();
    // Promises what a heartbeat asks for, up to Options::lease_max, and returns that duration.
    Duration promise_lease(const Message& m);
    void take(const LeaderContact& contact);

private:
    void begin_term(std::uint64_t term);
    void begin_vote(Role role, bool forced);
    void become_leader();
    [[nodiscard]] bool may_campaign() const;
    [[nodiscard]] bool is_up_to_date(const Message& m) const;
    [[nodiscard]] Position committed() const;

    Context& context_;
    PersistentState& state_;
    Guard& guard_;
    Follower& follower_;
    Role role_ = Role::kFollower;
    ReplicaId leader_;
    std::map<ReplicaId, bool> votes_;
    Hlc stamp_floor_;
    MonoTime due_{};
    MonoTime no_campaign_until_{};  // No campaign before this; others may reach more members.
    MonoTime promised_until_{};     // Before this time, the replica votes only for promised_to_.
    ReplicaId promised_to_;
    std::optional<MonoTime> leader_heard_;
};

}  // namespace distkv::raft
