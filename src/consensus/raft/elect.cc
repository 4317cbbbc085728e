#include "raft/core.h"

namespace distkv::raft {

void Core::wait_for_election() {
    const time::Timeouts& timeouts = options_.timeouts;
    const auto span = (timeouts.election_max - timeouts.election_min).count();
    CHECK(span >= 0);
    const auto random = rng_.below(static_cast<std::uint64_t>(span) + 1);
    election_due_ = now_ + timeouts.election_min + Duration(static_cast<std::int64_t>(random));
    election_due_ = std::max(election_due_, no_campaign_until_);
    const Member* self = membership_.find(options_.id);
    if (self == nullptr) {
        return;
    }
    // Voters with a higher priority campaign first.
    const bool others_first = std::ranges::any_of(
        membership_.voters, [&](const Member& other) { return other.priority > self->priority; });
    election_due_ += others_first ? timeouts.election_min : Duration(0);
}

void Core::set_timeouts(const time::Timeouts& timeouts) {
    options_.timeouts = timeouts;
    const MonoTime due = election_due_;
    wait_for_election();
    election_due_ = std::min(due, election_due_);
    // A leader's next check may have been set under longer timeouts.
    check_due_ = std::min(check_due_, now_ + timeouts.election_max);
}

void Core::become_follower(std::uint64_t term, ReplicaId leader) {
    CHECK(term >= hard_state_.term);
    const bool was_leader = role_ == Role::kLeader;
    if (term > hard_state_.term) {
        hard_state_.term = term;
        hard_state_.vote = kNobody;
        promise_changed();
        held_.clear();
        verified_ = presumed_match();
    }
    role_ = Role::kFollower;
    leader_ = leader;
    asleep_ = false;
    votes_.clear();
    if (was_leader) {
        transfer_.reset();
        uncommitted_.clear();
        uncommitted_bytes_ = 0;
        fail_reads();
    }
    wait_for_election();
}

// Whether a change is committed but not yet in effect. We must not campaign then: the old majority
// could elect us against the new one.
bool Core::awaits_membership() const {
    const std::optional<std::uint64_t> change = log_.change_above(membership_index_);
    return change && *change <= hard_state_.commit;
}

bool Core::may_campaign() const {
    return role_ != Role::kLeader && membership_.is_voter(options_.id) && !is_repairing() &&
           !snapshot_ && !refused_ && !awaits_membership() && !is_outgrown_;
}

// Election messages carry the commit index, whatever their term. Otherwise a removed replica that
// alone knows that its removal is committed would refuse its vote for ever to the members that
// still count on it.
void Core::learn_commit(const Message& m) {
    const bool tells = m.kind == MessageKind::kPreVote || m.kind == MessageKind::kPreVoteAnswer ||
                       m.kind == MessageKind::kVote || m.kind == MessageKind::kVoteAnswer;
    if (!tells || role_ == Role::kLeader || snapshot_ || !log_.holds(m.hint)) {
        return;
    }
    commit_to(m.hint.index);
    settle_membership();
    if (role_ != Role::kFollower && awaits_membership()) {
        become_follower(hard_state_.term, kNobody);
    }
}

void Core::campaign(bool forced) {
    if (!may_campaign()) {
        wait_for_election();
        return;
    }
    const bool alone = membership_.is_quorum([this](ReplicaId id) { return id == options_.id; });
    if (!forced && !alone && now_ < promised_until_) {
        // Our promise not to vote also rules out a vote for ourselves.
        wait_for_election();
        election_due_ = std::max(election_due_ - options_.timeouts.election_min, promised_until_);
        return;
    }
    begin_vote(forced ? Role::kCandidate : Role::kPreCandidate, forced);
}

void Core::begin_vote(Role role, bool forced) {
    role_ = role;
    leader_ = kNobody;
    votes_.clear();
    const bool pre = role == Role::kPreCandidate;
    if (!pre) {
        hard_state_.term = next_term();
        hard_state_.vote = options_.id;
        promise_changed();
        held_.clear();
        verified_ = presumed_match();
        stamp_floor_ = hard_state_.ceiling;
    }
    wait_for_election();
    Message answer =
        message(pre ? MessageKind::kPreVoteAnswer : MessageKind::kVoteAnswer, options_.id);
    answer.term += pre ? 1 : 0;
    answer.ceiling = hard_state_.ceiling;
    if (pre) {
        take_vote_answer(answer);
    } else {
        send_when_durable(std::move(answer));
    }
    if (role_ != role) {
        return;  // A sole voter needs no other votes.
    }
    for (const ReplicaId id : membership_.all_voters()) {
        if (id == options_.id) {
            continue;
        }
        Message request = message(pre ? MessageKind::kPreVote : MessageKind::kVote, id);
        request.term += pre ? 1 : 0;
        request.at = log_.last();
        request.hint = committed();
        request.forced = forced;
        if (pre) {
            send_now(std::move(request));
        } else {
            // The request describes our log, so that log must be durable. If we restarted without
            // its end, an old answer to this request would still elect us.
            send_when_durable(std::move(request));
        }
    }
}

// A replica that hears its leader, or has promised it a lease, refuses other candidates. With
// leases only the promise counts: a distant follower with a long election timeout must not block a
// nearer one that campaigns sooner.
bool Core::is_bound_to_leader(const Message& m) const {
    if (role_ == Role::kLeader) {
        return true;
    }
    if (now_ < promised_until_ && m.from != promised_to_) {
        return true;
    }
    return !options_.leases && leader_ != kNobody && leader_ != m.from && leader_heard_ &&
           now_ - *leader_heard_ < options_.timeouts.election_min;
}

// A log under repair counts as it was before the damage. If its replica refused every vote, two
// such replicas would keep the one that has everything from being elected.
bool Core::is_up_to_date(const Message& m) const {
    const auto reaches = [&m](Position end) {
        return std::pair(m.at.term, m.at.index) >= std::pair(end.term, end.index);
    };
    return reaches(log_.last()) && reaches(hard_state_.repair);
}

void Core::take_vote_request(const Message& m) {
    const bool pre = m.kind == MessageKind::kPreVote;
    const bool bound = !m.forced && is_bound_to_leader(m);
    bool grants = !bound && !snapshot_ && is_up_to_date(m);
    if (pre) {
        grants = grants && m.term > hard_state_.term;
    } else {
        const bool free =
            hard_state_.vote == m.from || (hard_state_.vote == kNobody && leader_ == kNobody);
        grants = grants && free;
    }
    Message answer = message(pre ? MessageKind::kPreVoteAnswer : MessageKind::kVoteAnswer, m.from);
    answer.rejected = !grants;
    answer.ceiling = hard_state_.ceiling;
    answer.hint = committed();
    if (grants && pre) {
        answer.term = m.term;
        give_way(m.from);
    } else if (grants && hard_state_.vote != m.from) {
        hard_state_.vote = m.from;
        promise_changed();
        wait_for_election();
    }
    send_when_promised(std::move(answer));
}

// Two replicas that campaign at once would split the vote, and over long distances that is the
// usual case. So the one with the higher id steps back.
void Core::give_way(ReplicaId other) {
    if (role_ == Role::kPreCandidate && other < options_.id && membership_.find(other) != nullptr) {
        become_follower(hard_state_.term, kNobody);
    }
}

void Core::take_vote_answer(const Message& m) {
    const bool pre = m.kind == MessageKind::kPreVoteAnswer;
    if (role_ != (pre ? Role::kPreCandidate : Role::kCandidate)) {
        return;
    }
    const std::uint64_t asked_for = hard_state_.term + (pre && !m.rejected ? 1 : 0);
    if (m.term != asked_for) {
        return;
    }
    votes_[m.from] = !m.rejected;
    if (!pre && !m.rejected) {
        stamp_floor_ = std::max(stamp_floor_, m.ceiling);
    }
    const auto said = [this](bool yes) {
        return [this, yes](ReplicaId id) {
            const auto found = votes_.find(id);
            return found != votes_.end() && found->second == yes;
        };
    };
    if (membership_.is_quorum(said(true))) {
        if (pre) {
            begin_vote(Role::kCandidate, false);
        } else {
            become_leader();
        }
    } else if (membership_.is_quorum(said(false))) {
        become_follower(hard_state_.term, kNobody);
    }
}

void Core::become_leader() {
    role_ = Role::kLeader;
    leader_ = options_.id;
    votes_.clear();
    transfer_.reset();
    lease_given_up_ = false;
    ceiling_used_ = {};
    // Earlier leaders may have read and stamped up to any ceiling that our voters acknowledged.
    hard_state_.ceiling = std::max(hard_state_.ceiling, stamp_floor_);
    if (MUTANT(raft_new_leader_ignores_ceiling)) {
        stamp_floor_ = {};
    }
    promise_changed();
    uncommitted_.clear();
    uncommitted_bytes_ = 0;
    std::map<ReplicaId, Progress> before = std::exchange(progress_, {});
    sync_progress();
    if (MUTANT(raft_read_id_reused)) {
        read_id_ = 0;
        for (auto& [id, progress] : progress_) {
            const auto found = before.find(id);
            progress.read_acked = found == before.end() ? 0 : found->second.read_acked;
        }
    }
    check_due_ = now_ + options_.timeouts.election_max;
    term_start_ = log_.last_index() + 1;
    append(EntryKind::kNoop, {});
    send_heartbeats();
}

void Core::on(const Campaign&) {
    if (asleep_) {
        wake();
    }
    if (role_ != Role::kLeader) {
        campaign(false);
    }
}

void Core::on(const ForgetLeader&) {
    if (role_ == Role::kFollower) {
        wake();
        leader_ = kNobody;
        leader_heard_.reset();
    }
}

// ---- Transfer
//
// Leadership transfer: the leader stops proposals, brings the target up to date, and tells it to
// campaign at once. Leases do not hold back votes for the target. So from then until the term ends,
// this leader serves no reads from its lease: the message may be in flight for a long time.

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
