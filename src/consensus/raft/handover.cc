#include "raft/handover.h"

namespace distkv::raft {

Result<Position> Handover::begin(ReplicaId to) {
    CHECK(!is_under_way());
    if (to == context_.options.id || !state_.membership().is_voter(to)) {
        return fail(Errc::kInvalid, "leadership goes to another voter; the group has " +
                                        to_string(state_.membership()));
    }
    replication_.wake();
    target_ = to;
    gives_up_ = context_.now + context_.options.timeouts.election_max;
    advance();
    return Position{state_.log().last_index(), state_.hard().term};
}

void Handover::advance() {
    const Progress* const progress = is_under_way() ? replication_.find(target_) : nullptr;
    if (progress != nullptr && progress->match == state_.log().last_index()) {
        tell(target_);
    }
}

void Handover::tell(ReplicaId successor) {
    replication_.give_up_lease();
    state_.send_now(state_.message(MessageKind::kTransfer, successor));
}

bool Handover::check() {
    if (is_under_way() && context_.now >= gives_up_) {
        cancel();
        if (replication_.has_given_up_lease() && context_.options.leases) {
            return false;
        }
    }
    if (const ReplicaId better = better_leader(); better != kNobody && !is_under_way()) {
        static_cast<void>(begin(better));
    }
    return true;
}

void Handover::leave() {
    replication_.say_goodbye();
    const std::vector<ReplicaId> voters = state_.membership().all_voters();
    const auto match_of = [this](ReplicaId id) { return replication_.match_of(id); };
    const auto best = std::ranges::max_element(voters, {}, match_of);
    if (best != voters.end() && match_of(*best) > 0) {
        tell(*best);
    }
}

// The choice among equals varies by term, because the first of them may be unable to reach the
// members that a commit needs.
ReplicaId Handover::better_leader() const {
    const Member* self = state_.membership().find(context_.options.id);
    if (self == nullptr || !replication_.has_committed_in_term()) {
        return kNobody;
    }
    std::vector<const Member*> best;
    for (const Member& member : state_.membership().voters) {
        const Progress* const progress = replication_.find(member.id);
        const bool ready = progress != nullptr && progress->pace == Pace::kReplicate &&
                           progress->match >= state_.hard().commit &&
                           context_.now - progress->heard < context_.options.timeouts.election_min;
        if (!ready || member.priority <= self->priority) {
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
    const std::uint64_t scattered = (state_.hard().term * 0x9e3779b97f4a7c15U) >> 32U;
    return best.empty() ? kNobody : best[scattered % best.size()]->id;
}

}  // namespace distkv::raft
