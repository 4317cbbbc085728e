#include "raft/proposals.h"

namespace distkv::raft {

void Proposals::step_down() {
    uncommitted_.clear();
    uncommitted_bytes_ = 0;
}

void Proposals::forget_committed() {
    while (!uncommitted_.empty() && uncommitted_.front().first <= state_.hard().commit) {
        uncommitted_bytes_ -= uncommitted_.front().second;
        uncommitted_.pop_front();
    }
}

Result<Position> Proposals::propose(std::vector<Body> bodies) {
    if (state_.membership().find(context_.options.id) == nullptr) {
        return fail(Errc::kRetry, "this replica is no longer a member");
    }
    if (bodies.empty()) {
        return fail(Errc::kInvalid, "a proposal has at least one entry");
    }
    std::size_t bytes = 0;
    for (const Body& body : bodies) {
        bytes += body.size() + kEntryOverheadBytes;
    }
    // Always admit one proposal, or a very large one would never fit.
    if (uncommitted_bytes_ > 0 &&
        uncommitted_bytes_ + bytes > context_.options.uncommitted_bytes_max) {
        return fail(Errc::kRetry,
                    "too much is uncommitted: " + std::to_string(uncommitted_bytes_) + " bytes");
    }
    replication_.wake();
    const Position first{state_.log().last_index() + 1, state_.hard().term};
    for (Body& body : bodies) {
        uncommitted_.emplace_back(state_.log().last_index() + 1, body.size() + kEntryOverheadBytes);
        replication_.append(EntryKind::kNormal, std::move(body));
    }
    uncommitted_bytes_ += bytes;
    return first;
}

bool Proposals::extend(Position at, ByteView more) {
    if (at != state_.log().last() || at.term != state_.hard().term || at.index <= shown_ ||
        uncommitted_bytes_ + more.size() > context_.options.uncommitted_bytes_max) {
        return false;
    }
    CHECK(!uncommitted_.empty() && uncommitted_.back().first == at.index);
    state_.extend_last(more);
    uncommitted_.back().second += more.size();
    uncommitted_bytes_ += more.size();
    return true;
}

Result<Position> Proposals::change(const Change& change) {
    if (!MUTANT(raft_membership_without_rule)) {
        if (!replication_.has_committed_in_term()) {
            return fail(Errc::kRetry, "no entry of this term is committed yet");
        }
        if (state_.pending_change()) {
            return fail(Errc::kRetry, "another change of the membership is not in effect yet");
        }
    }
    if (!replication_.is_ceiling_promised()) {
        replication_.wake();
        return fail(Errc::kRetry,
                    "not all members have the upper bound of the leader's timestamps yet");
    }
    const Membership next = TRY(apply(change, state_.membership()));
    // Without a voter that has all committed entries, the group could not go on.
    const auto has_state = [this](const Member& voter) {
        return replication_.match_of(voter.id) >= state_.hard().commit;
    };
    if (std::ranges::none_of(next.voters, has_state)) {
        return fail(
            Errc::kRetry,
            "none of the voters that would remain has the state; wait until one has caught up");
    }
    replication_.wake();
    replication_.append(EntryKind::kMembership, Body(next.encode()));
    return state_.log().last();
}

void Proposals::leave_joint() {
    const bool may = state_.membership().is_joint() && state_.membership().auto_leave &&
                     replication_.has_committed_in_term() && !state_.pending_change() &&
                     replication_.is_ceiling_promised();
    if (!may) {
        return;
    }
    Membership next = state_.membership();
    next.outgoing.clear();
    replication_.append(EntryKind::kMembership, Body(next.encode()));
}

}  // namespace distkv::raft
