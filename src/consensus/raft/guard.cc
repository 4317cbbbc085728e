#include "raft/guard.h"

namespace distkv::raft {

void Guard::set(MonoTime now, std::optional<WallTime> wall) {
    state_.persist_every_commit(wall.has_value());
    wall_offset_.reset();
    if (wall) {
        wall_offset_ = wall->time_since_epoch() - now.time_since_epoch();
    }
}

// A forgotten term lies in the past, so a term that counts milliseconds is above it. The replica
// that remembers it can then win no election against the later history. The random part keeps
// terms apart even if a wrong clock has pushed them ahead of the time.
std::uint64_t Guard::next_term() {
    constexpr std::uint64_t kSpread = 128;
    if (!wall_offset_) {
        return state_.hard().term + 1;
    }
    const std::int64_t ms =
        (context_.now.time_since_epoch() + *wall_offset_) / std::chrono::milliseconds(1);
    const auto by_clock = static_cast<std::uint64_t>(std::max<std::int64_t>(ms, 0));
    return std::max(state_.hard().term + 1, by_clock) + context_.rng.below(kSpread);
}

bool Guard::contradicts(Position theirs) const {
    return is_on() && theirs.index <= state_.hard().commit &&
           (theirs.index < state_.log().cut().index ? theirs.term > state_.log().cut().term
                                                    : !state_.log().holds(theirs));
}

bool Guard::decides_alone() const {
    return state_.membership().is_quorum(
               [this](ReplicaId id) { return id == context_.options.id; }) &&
           !state_.pending_change() && !state_.snapshot() && !state_.is_repairing();
}

// While this replica is the only voter, no other replica can become the leader or commit an entry.
// If the message shows that another has done either, the group has gained voters in entries that
// this disk has forgotten. This replica cannot simply follow their leader, because it has elected
// itself at its start, and committed entries of its own.
bool Guard::shows_later_membership(const Message& m, bool leads) const {
    switch (m.kind) {
        case MessageKind::kAppend:
        case MessageKind::kHeartbeat:
        case MessageKind::kSleep:
            return (m.term > state_.hard().term || (m.term == state_.hard().term && leads)) &&
                   decides_alone();
        case MessageKind::kPreVote:
        case MessageKind::kVote:  // The hint is the sender's last committed entry.
            return m.hint.index > state_.log().cut().index && !state_.log().holds(m.hint) &&
                   decides_alone();
        default:
            return false;
    }
}

// After a start, the replica may not know that its last writes are committed, and it will now never
// elect itself. They must be applied all the same, because the list of lost writes is made from the
// applied state. That is safe: an only voter commits all that it stores.
void Guard::outgrow() {
    state_.commit_to(state_.durable_last());
    is_outgrown_ = true;
}

}  // namespace distkv::raft
