// Leadership transfer: the leader stops proposals, brings the target up to date, and tells it to
// campaign at once. Leases do not hold back votes for the target. So from then until the term ends,
// this leader serves no reads from its lease: the message may be in flight for a long time.

#include "raft/core.h"

namespace distkv::raft {

void Core::on(const Transfer& transfer) {
    effects_.proposed.push_back({transfer.ticket, begin_transfer(transfer.to)});
}

Result<Position> Core::begin_transfer(ReplicaId to) {
    if (const auto why = refusal()) {
        return std::unexpected(*why);
    }
    if (to == options_.id || !membership_.is_voter(to)) {
        return fail(Errc::kInvalid,
                    "leadership goes to another voter; the group has " + to_string(membership_));
    }
    if (asleep_) {
        wake();
    }
    transfer_ = Transferring{to, now_ + options_.timeouts.election_max};
    continue_transfer();
    return Position{log_.last_index(), hard_state_.term};
}

void Core::continue_transfer() {
    if (role_ != Role::kLeader || !transfer_) {
        return;
    }
    const auto found = progress_.find(transfer_->to);
    if (found != progress_.end() && found->second.match == log_.last_index()) {
        lease_given_up_ = true;
        send_now(message(MessageKind::kTransfer, transfer_->to));
    }
}

void Core::take_transfer(const Message& m) {
    // settle_terms() has checked that the message is of our term. An older transfer is obsolete.
    const Member* self = membership_.find(options_.id);
    if (role_ == Role::kFollower && m.from == leader_ && self != nullptr) {
        campaign(true);
    }
}

// Picks an up-to-date voter with a higher priority. The choice among equals varies by term: the
// first may not reach the members that a commit needs.
ReplicaId Core::better_leader() const {
    const Member* self = membership_.find(options_.id);
    if (self == nullptr || !has_committed_in_term()) {
        return kNobody;
    }
    std::vector<const Member*> best;
    for (const Member& member : membership_.voters) {
        const auto found = progress_.find(member.id);
        if (found == progress_.end()) {
            continue;
        }
        const bool better = member.priority > self->priority;
        const bool ready = found->second.pace == Pace::kReplicate &&
                           found->second.match >= hard_state_.commit &&
                           now_ - found->second.heard < options_.timeouts.election_min;
        if (!better || !ready) {
            continue;
        }
        if (!best.empty() && member.priority > best.front()->priority) {
            best.clear();
        }
        if (best.empty() || member.priority == best.front()->priority) {
            best.push_back(&member);
        }
    }
    // A multiplicative hash, so that consecutive terms choose as if at random.
    const std::uint64_t scattered = (hard_state_.term * 0x9e3779b97f4a7c15U) >> 32U;
    return best.empty() ? kNobody : best[scattered % best.size()]->id;
}

void Core::prefer_priority() {
    const ReplicaId better = better_leader();
    if (better != kNobody && !transfer_) {
        static_cast<void>(begin_transfer(better));
    }
}

}  // namespace distkv::raft
