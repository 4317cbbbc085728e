#include "raft/election.h"

namespace distkv::raft {

Election::Election(Context& context, PersistentState& state, Guard& guard, Follower& follower)
    : context_(context), state_(state), guard_(guard), follower_(follower) {
    if (context_.options.leases && state_.hard().term > 0) {
        promised_until_ = context_.now + context_.options.lease_max;
    }
}

// ---- The timer

void Election::restart_timer() {
    const time::Timeouts& timeouts = context_.options.timeouts;
    const auto span = (timeouts.election_max - timeouts.election_min).count();
    CHECK(span >= 0);
    const auto random = context_.rng.below(static_cast<std::uint64_t>(span) + 1);
    due_ = context_.now + timeouts.election_min + Duration(static_cast<std::int64_t>(random));
    due_ = std::max(due_, no_campaign_until_);
    const Member* self = state_.membership().find(context_.options.id);
    if (self == nullptr) {
        return;
    }
    // Voters with a higher priority campaign first.
    const bool others_first =
        std::ranges::any_of(state_.membership().voters,
                            [&](const Member& other) { return other.priority > self->priority; });
    due_ += others_first ? timeouts.election_min : Duration(0);
}

void Election::shorten_timer() {
    const MonoTime due = due_;
    restart_timer();
    due_ = std::min(due, due_);
}

// ---- Roles

void Election::begin_term(std::uint64_t term) {
    state_.begin_term(term);
    follower_.begin_term();
}

void Election::become_follower(std::uint64_t term, ReplicaId leader) {
    CHECK(term >= state_.hard().term);
    if (term > state_.hard().term) {
        begin_term(term);
    }
    role_ = Role::kFollower;
    leader_ = leader;
    votes_.clear();
    restart_timer();
}

void Election::become_leader() {
    CHECK(role_ == Role::kCandidate);
    CHECK(state_.hard().vote == context_.options.id);
    role_ = Role::kLeader;
    leader_ = context_.options.id;
    votes_.clear();
    // Earlier leaders may have read and stamped up to any ceiling that our voters acknowledged.
    state_.raise_ceiling(stamp_floor_);
    if (MUTANT(raft_new_leader_ignores_ceiling)) {
        stamp_floor_ = {};
    }
}

// ---- As a candidate

bool Election::awaits_membership() const {
    const std::optional<std::uint64_t> change = state_.pending_change();
    return change && *change <= state_.hard().commit;
}

bool Election::may_campaign() const {
    return role_ != Role::kLeader && state_.membership().is_voter(context_.options.id) &&
           !state_.is_repairing() && !state_.snapshot() && !state_.is_refused() &&
           !awaits_membership() && !guard_.is_outgrown();
}

void Election::campaign(bool forced) {
    if (!may_campaign()) {
        restart_timer();
        return;
    }
    const bool alone =
        state_.membership().is_quorum([this](ReplicaId id) { return id == context_.options.id; });
    if (!forced && !alone && context_.now < promised_until_) {
        // Our promise not to vote also rules out a vote for ourselves.
        restart_timer();
        due_ = std::max(due_ - context_.options.timeouts.election_min, promised_until_);
        return;
    }
    begin_vote(forced ? Role::kCandidate : Role::kPreCandidate, forced);
}

Position Election::committed() const {
    return {state_.hard().commit, state_.log().term_at(state_.hard().commit).value_or(0)};
}

void Election::begin_vote(Role role, bool forced) {
    role_ = role;
    leader_ = kNobody;
    votes_.clear();
    const bool pre = role == Role::kPreCandidate;
    if (!pre) {
        begin_term(guard_.next_term());
        state_.vote_for(context_.options.id);
        stamp_floor_ = state_.hard().ceiling;
    }
    restart_timer();
    Message answer = state_.message(pre ? MessageKind::kPreVoteAnswer : MessageKind::kVoteAnswer,
                                    context_.options.id);
    answer.term += pre ? 1 : 0;
    answer.ceiling = state_.hard().ceiling;
    if (pre) {
        take_vote_answer(answer);
    } else {
        state_.send_when_durable(std::move(answer));
    }
    if (role_ != role) {
        return;  // A sole voter needs no other votes.
    }
    for (const ReplicaId id : state_.membership().all_voters()) {
        if (id == context_.options.id) {
            continue;
        }
        Message request = state_.message(pre ? MessageKind::kPreVote : MessageKind::kVote, id);
        request.term += pre ? 1 : 0;
        request.at = state_.log().last();
        request.hint = committed();
        request.forced = forced;
        if (pre) {
            state_.send_now(std::move(request));
        } else {
            // The request describes our log, so that log must be durable. If we restarted without
            // its end, an old answer to this request would still elect us.
            state_.send_when_durable(std::move(request));
        }
    }
}

bool Election::take_vote_answer(const Message& m) {
    const bool pre = m.kind == MessageKind::kPreVoteAnswer;
    if (role_ != (pre ? Role::kPreCandidate : Role::kCandidate)) {
        return false;
    }
    const std::uint64_t asked_for = state_.hard().term + (pre && !m.rejected ? 1 : 0);
    if (m.term != asked_for) {
        return false;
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
    if (state_.membership().is_quorum(said(true))) {
        if (!pre) {
            become_leader();
            return true;
        }
        begin_vote(Role::kCandidate, false);
    } else if (state_.membership().is_quorum(said(false))) {
        become_follower(state_.hard().term, kNobody);
    }
    return false;
}

// ---- As a voter

// A replica that hears its leader, or has promised it a lease, refuses other candidates. With
// leases only the promise counts: a distant follower with a long election timeout must not block a
// nearer one that campaigns sooner.
bool Election::is_bound_to_leader(const Message& m) const {
    if (role_ == Role::kLeader) {
        return true;
    }
    if (context_.now < promised_until_ && m.from != promised_to_) {
        return true;
    }
    return !context_.options.leases && leader_ != kNobody && leader_ != m.from && leader_heard_ &&
           context_.now - *leader_heard_ < context_.options.timeouts.election_min;
}

// Raft 5.4.1. A log under repair counts as it was before the damage. If its replica refused every
// vote instead, two such replicas could keep the one with an intact log from being elected.
bool Election::is_up_to_date(const Message& m) const {
    const auto reaches = [&m](Position end) {
        return std::pair(m.at.term, m.at.index) >= std::pair(end.term, end.index);
    };
    return reaches(state_.log().last()) && reaches(state_.hard().repair);
}

void Election::take_vote_request(const Message& m) {
    const bool pre = m.kind == MessageKind::kPreVote;
    const bool bound = !m.forced && is_bound_to_leader(m);
    bool grants = !bound && !state_.snapshot() && is_up_to_date(m);
    if (pre) {
        grants = grants && m.term > state_.hard().term;
    } else {
        const bool free =
            state_.hard().vote == m.from || (state_.hard().vote == kNobody && leader_ == kNobody);
        grants = grants && free;
    }
    Message answer =
        state_.message(pre ? MessageKind::kPreVoteAnswer : MessageKind::kVoteAnswer, m.from);
    answer.rejected = !grants;
    answer.ceiling = state_.hard().ceiling;
    answer.hint = committed();
    if (grants && pre) {
        answer.term = m.term;
        // Two replicas that campaign at once would split the vote, and over long distances that is
        // the usual case. So the one with the higher id steps back.
        if (role_ == Role::kPreCandidate && m.from < context_.options.id &&
            state_.membership().find(m.from) != nullptr) {
            become_follower(state_.hard().term, kNobody);
        }
    } else if (grants && state_.hard().vote != m.from) {
        state_.vote_for(m.from);
        restart_timer();
    }
    state_.send_when_promised(std::move(answer));
}

void Election::heard_leader() {
    leader_heard_ = context_.now;
    restart_timer();
}

Duration Election::promise_lease(const Message& m) {
    if (!context_.options.leases || m.sent_at == MonoTime{} || m.lease <= Duration{}) {
        return {};
    }
    const Duration lease = std::min(m.lease, context_.options.lease_max);
    promised_until_ = std::max(promised_until_, context_.now + lease);
    promised_to_ = m.from;
    return lease;
}

void Election::take(const LeaderContact& contact) {
    if (!context_.asleep || role_ == Role::kLeader) {
        return;
    }
    leader_heard_ = std::max(leader_heard_.value_or(contact.heard_at), contact.heard_at);
    promised_until_ = std::max(promised_until_, contact.heard_at + contact.lease);
    promised_to_ = leader_;
}

void Election::forget_leader() {
    CHECK(role_ == Role::kFollower);
    leader_ = kNobody;
    leader_heard_.reset();
}

}  // namespace distkv::raft
