// Proposals and membership changes at the leader.
//
// One change of the membership at a time: the next may be proposed only when the one before is in
// effect here, and when an entry of this term is committed (Ongaro 2015: without that, two leaders
// may each commit a change that the other does not know of, and their majorities need not meet).
//
// Ceilings are promised by a majority of the membership in effect at the time. Before the
// membership changes, a majority of the present one must have promised them too. Then the next
// leader learns of them, under either membership.

#include "raft/core.h"

namespace distkv::raft {

namespace {

Error retry(std::string why) {
    return {Errc::kRetry, std::move(why)};
}

}  // namespace

std::optional<Error> Core::refusal() const {
    if (role_ != Role::kLeader) {
        return Error{Errc::kRedirect, leader_ == kNobody
                                          ? "no leader is known"
                                          : "replica " + to_string(leader_) + " leads"};
    }
    if (transfer_) {
        return retry("leadership is being handed to replica " + to_string(transfer_->to));
    }
    return std::nullopt;
}

Result<Position> Core::propose(MonoTime now, std::vector<Body> bodies) {
    now_ = std::max(now_, now);
    touched_ = true;
    return propose(std::move(bodies));
}

void Core::on(Propose& propose) {
    effects_.proposed.push_back({propose.ticket, this->propose(std::move(propose.bodies))});
}

Result<Position> Core::propose(std::vector<Body> bodies) {
    if (const auto why = refusal()) {
        return std::unexpected(*why);
    }
    if (membership_.find(options_.id) == nullptr) {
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
    if (uncommitted_bytes_ > 0 && uncommitted_bytes_ + bytes > options_.uncommitted_bytes_max) {
        return fail(Errc::kRetry,
                    "too much is uncommitted: " + std::to_string(uncommitted_bytes_) + " bytes");
    }
    if (asleep_) {
        wake();
    }
    const Position first{log_.last_index() + 1, hard_state_.term};
    for (Body& body : bodies) {
        append(EntryKind::kNormal, std::move(body));
    }
    return first;
}

bool Core::extend(Position at, ByteView more) {
    if (at != log_.last() || at.term != hard_state_.term || at.index <= shown_ || refusal() ||
        uncommitted_bytes_ + more.size() > options_.uncommitted_bytes_max) {
        return false;
    }
    CHECK(!uncommitted_.empty() && uncommitted_.back().first == at.index);
    log_.extend_last(more);
    uncommitted_.back().second += more.size();
    uncommitted_bytes_ += more.size();
    return true;
}

void Core::on(const ProposeChange& propose) {
    effects_.proposed.push_back({propose.ticket, change(propose.change)});
}

Result<Position> Core::change(const Change& change) {
    if (const auto why = refusal()) {
        return std::unexpected(*why);
    }
    if (!MUTANT(raft_membership_without_rule)) {
        if (!has_committed_in_term()) {
            return std::unexpected(retry("no entry of this term is committed yet"));
        }
        if (log_.change_above(membership_index_)) {
            return std::unexpected(retry("another change of the membership is not in effect yet"));
        }
    }
    if (ceiling() < std::max(ceiling_used_, stamp_floor_)) {
        if (asleep_) {
            wake();
        }
        return std::unexpected(
            retry("not all members have the upper bound of the leader's timestamps yet"));
    }
    const Membership next = TRY(apply(change, membership_));
    if (!keeps_the_state(next)) {
        return std::unexpected(retry(
            "none of the voters that would remain has the state; wait until one has caught up"));
    }
    if (asleep_) {
        wake();
    }
    append(EntryKind::kMembership, Body(next.encode()));
    return log_.last();
}

// Whether a voter of `next` has all committed entries. Otherwise the group could not go on.
bool Core::keeps_the_state(const Membership& next) const {
    return std::ranges::any_of(next.voters, [this](const Member& voter) {
        return match_of(voter.id) >= hard_state_.commit;
    });
}

void Core::leave_joint() {
    const bool may = role_ == Role::kLeader && membership_.is_joint() && membership_.auto_leave &&
                     has_committed_in_term() && !log_.change_above(membership_index_) &&
                     ceiling() >= std::max(ceiling_used_, stamp_floor_);
    if (!may) {
        return;
    }
    Membership next = membership_;
    next.outgoing.clear();
    append(EntryKind::kMembership, Body(next.encode()));
}

// The change that removes us is in effect. The most up-to-date voter takes over at once.
void Core::removed_from_group() {
    ReplicaId best = kNobody;
    std::uint64_t best_match = 0;
    for (auto& [id, progress] : progress_) {
        send_heartbeat(id, progress, false);
        if (membership_.is_voter(id) && progress.match > best_match) {
            best = id;
            best_match = progress.match;
        }
    }
    lease_given_up_ = true;
    if (best != kNobody) {
        send_now(message(MessageKind::kTransfer, best));
    }
    become_follower(hard_state_.term, kNobody);
}

}  // namespace distkv::raft
