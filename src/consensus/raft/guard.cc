// Raft assumes that no disk forgets, so that every leader has all committed entries. A guarded
// replica checks that instead (decision 63). It needs three things:
//   - No term is used twice, so a position still names one entry                     (next_term).
//   - The commit index survives a restart                                            (commit_to).
//   - Only what was compared with the leader's log is acknowledged              (presumed_match).

#include "raft/core.h"

namespace distkv::raft {

void Core::set_guard(MonoTime now, std::optional<WallTime> wall) {
    wall_offset_.reset();
    if (wall) {
        wall_offset_ = wall->time_since_epoch() - now.time_since_epoch();
    }
}

// A forgotten term lies in the past, so a term that counts milliseconds is above it. The replica
// that remembers it can then win no election against the later history. The random part keeps
// terms apart even if a wrong clock has pushed them ahead of the time.
std::uint64_t Core::next_term() {
    constexpr std::uint64_t kSpread = 128;
    if (!wall_offset_) {
        return hard_state_.term + 1;
    }
    const std::int64_t ms =
        (now_.time_since_epoch() + *wall_offset_) / std::chrono::milliseconds(1);
    const auto by_clock = static_cast<std::uint64_t>(std::max<std::int64_t>(ms, 0));
    return std::max(hard_state_.term + 1, by_clock) + rng_.below(kSpread);
}

// Whether a log with that position lacks an entry that is committed here.
bool Core::contradicts(Position theirs) const {
    return is_guarded() && theirs.index <= hard_state_.commit &&
           (theirs.index < log_.cut().index ? theirs.term > log_.cut().term : !log_.holds(theirs));
}

bool Core::decides_alone() const {
    return membership_.is_quorum([this](ReplicaId id) { return id == options_.id; }) &&
           !log_.change_above(membership_index_) && !snapshot_ && !is_repairing();
}

// While this replica is the only voter, no other replica can become the leader or commit an entry.
// If the message shows that another has done either, the group has gained voters in entries that
// this disk has forgotten. This replica cannot simply follow their leader, because it has elected
// itself at its start, and committed entries of its own.
bool Core::shows_later_membership(const Message& m) const {
    switch (m.kind) {
        case MessageKind::kAppend:
        case MessageKind::kHeartbeat:
        case MessageKind::kSleep:
            return (m.term > hard_state_.term ||
                    (m.term == hard_state_.term && role_ == Role::kLeader)) &&
                   decides_alone();
        case MessageKind::kPreVote:
        case MessageKind::kVote:  // The hint is the sender's last committed entry.
            return m.hint.index > log_.cut().index && !log_.holds(m.hint) && decides_alone();
        default:
            return false;
    }
}

// Returns how far the log is taken to match that of any leader, without a comparison.
std::uint64_t Core::presumed_match() const {
    return is_guarded() ? 0 : hard_state_.commit;
}

// It has acknowledged nothing of the other history, so it may vote like a replica that lags.
void Core::diverge() {
    diverged_in_ = hard_state_.term;
    become_follower(hard_state_.term, kNobody);
}

}  // namespace distkv::raft
