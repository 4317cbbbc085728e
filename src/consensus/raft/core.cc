#include "raft/core.h"

#include "base/overloaded.h"

namespace distkv::raft {

namespace {

bool is_from_leader(const Message& m) {
    return m.kind == MessageKind::kAppend || m.kind == MessageKind::kHeartbeat ||
           m.kind == MessageKind::kSleep;
}

}  // namespace

Core::Core(Options options, const Start& start, MonoTime now, base::Rng rng)
    : context_{.options = options, .rng = rng, .now = now},
      state_(context_, start),
      applier_(context_, state_, start.applied) {
    CHECK(options.id != kNobody);
    election_.restart_timer();
}

void Core::step(MonoTime now, Input input) {
    CHECK(now >= context_.now);
    context_.now = now;
    touched_ = true;
    const auto answer = [this](std::uint64_t ticket, Result<Position> at) {
        context_.effects.proposed.push_back({ticket, std::move(at)});
    };
    const base::Overloaded by_kind{
        [&](Tick&) { tick(); },
        [&](Wake&) { wake(); },
        [&](Applied& applied) { applier_.take(applied); },
        [&](LeaderContact& contact) { election_.take(contact); },
        [&](Propose& asked) { answer(asked.ticket, propose(now, std::move(asked.bodies))); },
        [&](ProposeChange& asked) {
            answer(asked.ticket, takes_proposals() ? proposals_.change(asked.change) : refusal());
        },
        [&](Transfer& asked) {
            answer(asked.ticket, takes_proposals() ? handover_.begin(asked.to) : refusal());
        },
        [&](base::OneOf<WantCeiling, SnapshotSent, PeerContact> auto& for_leader) {
            if (leads()) {
                replication_.take(for_leader);
            }
        },
        [&](base::OneOf<Message, Persisted, PersistRefused, Fetched, Read, OfferSnapshot, Cut,
                        Campaign, ForgetLeader, Sleep> auto& what) { on(what); }};
    std::visit(by_kind, input);
}

Result<Position> Core::propose(MonoTime now, std::vector<Body> bodies) {
    context_.now = std::max(context_.now, now);
    touched_ = true;
    return takes_proposals() ? proposals_.propose(std::move(bodies)) : refusal();
}

bool Core::extend(Position at, ByteView more) {
    return takes_proposals() && proposals_.extend(at, more);
}

Result<Position> Core::refusal() const {
    if (leads()) {
        return fail(Errc::kRetry,
                    "leadership is being handed to replica " + to_string(handover_.target()));
    }
    return fail(Errc::kRedirect, leader() == kNobody ? "no leader is known"
                                                     : "replica " + to_string(leader()) + " leads");
}

Effects Core::take_effects() {
    if (leads()) {
        reads_.ask_followers();
        replication_.send_appends();
    }
    if (state_.ask_for_persist()) {
        release();  // Our own vote needs no storage when nothing changed.
    }
    applier_.hand_out();
    proposals_.seal();
    state_.shrink(applier_.handed());
    // Our own vote may have made us the leader just now.
    touched_ = state_.can_persist_more();
    return std::move(context_.effects);  // That leaves its vectors empty.
}

// ---- Time

void Core::tick() {
    if (context_.asleep) {
        return;
    }
    applier_.tick();
    reads_.tick();
    if (!leads()) {
        if (context_.now >= election_.due()) {
            election_.campaign(false);
        }
        return;
    }
    if (context_.now >= replication_.check_due()) {
        check_quorum();
    }
    if (leads() && context_.now >= replication_.heartbeat_due()) {
        replication_.send_heartbeats();
    }
}

MonoTime Core::next_tick() const {
    if (context_.asleep) {
        return MonoTime::max();
    }
    const MonoTime due = leads() ? std::min(replication_.heartbeat_due(), replication_.check_due())
                                 : election_.due();
    return std::min({due, reads_.next_tick(), applier_.next_tick(), state_.next_tick()});
}

void Core::set_timeouts(const time::Timeouts& timeouts) {
    context_.options.timeouts = timeouts;
    election_.shorten_timer();
    // A leader's next check may have been set under longer timeouts.
    replication_.check_at(std::min(replication_.check_due(), context_.now + timeouts.election_max));
}

// A leader that is cut off steps down. So does one that hears a majority, but not the regions that
// a commit also needs: another replica may reach them. It then lets the others campaign first, or
// that majority would elect it again at once.
void Core::check_quorum() {
    replication_.check_at(context_.now + context_.options.timeouts.election_min);
    const auto heard = [this](ReplicaId id) { return replication_.hears(id); };
    if (!membership().can_commit(heard)) {
        if (membership().is_quorum(heard)) {
            election_.stand_back_until(context_.now + 5 * context_.options.timeouts.election_max);
        }
        become_follower(term(), kNobody);
    } else if (!handover_.check()) {
        // Only a new term brings the lease back, and streams between regions depend on it.
        become_follower(term(), kNobody);
        election_.campaign(true);
    }
}

// ---- Roles

void Core::become_follower(std::uint64_t term, ReplicaId leader) {
    election_.become_follower(term, leader);
    context_.asleep = false;
    handover_.cancel();
    proposals_.step_down();
    reads_.step_down();
}

// The replica has acknowledged nothing of the other history, so it may vote like one that lags.
void Core::diverge() {
    guard_.diverge();
    become_follower(term(), kNobody);
}

void Core::on(const Campaign&) {
    wake();
    if (!leads()) {
        election_.campaign(false);
    }
}

void Core::on(const ForgetLeader&) {
    if (role() == Role::kFollower) {
        wake();
        election_.forget_leader();
    }
}

void Core::settle_membership() {
    if (state_.adopt_membership()) {
        follow_membership();
    }
}

// Acts on a membership that has just taken effect. Only a voter may campaign or lead.
void Core::follow_membership() {
    const bool votes = membership().is_voter(id());
    if (leads()) {
        replication_.sync_progress();
        if (!membership().is_voter(handover_.target())) {
            handover_.cancel();
        }
        votes ? proposals_.leave_joint() : handover_.leave();
    }
    if (role() != Role::kFollower && !votes) {
        become_follower(term(), kNobody);
    }
}

// ---- Messages

void Core::on(Message& m) {
    if (m.to != id() || m.from == id() || m.from == kNobody || is_outgrown()) {
        return;
    }
    if (guard_.shows_later_membership(m, leads())) {
        guard_.outgrow();
        diverge();
        return;
    }
    // A heartbeat answer that was in flight when the leader fell asleep does not wake it.
    const bool is_late_answer =
        leads() && m.kind == MessageKind::kHeartbeatAnswer && m.term == term() && !m.forgot;
    if (context_.asleep && m.kind != MessageKind::kSleep && !is_late_answer) {
        wake();
    }
    handle(m);
}

void Core::handle(Message& m) {
    learn_commit(m);
    if (!settle_terms(m)) {
        return;
    }
    switch (m.kind) {
        case MessageKind::kPreVote:
        case MessageKind::kVote:
            return election_.take_vote_request(m);
        case MessageKind::kPreVoteAnswer:
        case MessageKind::kVoteAnswer:
            if (election_.take_vote_answer(m)) {
                replication_.begin_term(stamp_floor());
            }
            return;
        case MessageKind::kAppend:
        case MessageKind::kHeartbeat:
        case MessageKind::kSleep:
            return take_from_leader(m);
        case MessageKind::kAppendAnswer:
        case MessageKind::kHeartbeatAnswer:
            return take_from_follower(m);
        case MessageKind::kTransfer:
            // settle_terms() has checked that the message is of our term. An older one is obsolete.
            if (m.from == leader() && membership().find(id()) != nullptr) {
                election_.campaign(true);
            }
            return;
        case MessageKind::kReadIndex:
            return reads_.take_request(m, leads());
        case MessageKind::kReadIndexAnswer:
            if (reads_.take_answer(m)) {
                state_.commit_to(std::min(m.commit, follower_.verified()));
                settle_membership();
            }
            return;
        case MessageKind::kWake:
            return;  // Its arrival has woken us.
    }
}

void Core::take_from_leader(Message& m) {
    CHECK(role() == Role::kFollower);
    CHECK(m.term == term());
    election_.heard_leader();
    replication_.learn_held_by_all(m.held_by_all);
    if (m.kind == MessageKind::kHeartbeat) {
        follower_.take_heartbeat(m, election_.promise_lease(m));
    } else if (m.kind == MessageKind::kSleep) {
        follower_.take_sleep(m, reads_.waits_for_leader());
    } else if (!follower_.take_append(m)) {
        diverge();
    }
}

void Core::take_from_follower(const Message& m) {
    const std::uint64_t before = commit();
    if (!leads() || !replication_.take_answer(m)) {
        return;
    }
    if (commit() > before) {
        proposals_.forget_committed();
        settle_membership();
        CHECK(leads());  // A change that was committed just now takes effect once that is durable.
    }
    if (m.kind == MessageKind::kAppendAnswer) {
        handover_.advance();
    } else {
        reads_.confirm();
        proposals_.leave_joint();
    }
}

// Election messages carry the commit index, whatever their term. Otherwise a removed replica that
// alone knows that its removal is committed would refuse its vote for ever to the members that
// still count on it.
void Core::learn_commit(const Message& m) {
    const bool tells = m.kind == MessageKind::kPreVote || m.kind == MessageKind::kPreVoteAnswer ||
                       m.kind == MessageKind::kVote || m.kind == MessageKind::kVoteAnswer;
    if (!tells || leads() || snapshot_pending() || !log().holds(m.hint)) {
        return;
    }
    state_.commit_to(m.hint.index);
    settle_membership();
    if (role() != Role::kFollower && election_.awaits_membership()) {
        become_follower(term(), kNobody);
    }
}

// Moves to a higher term, or answers a lower one. Returns false if the message is to be dropped.
bool Core::settle_terms(const Message& m) {
    const bool comes_from_leader = is_from_leader(m);
    // The follower identifies its reads, and their answers are valid in any term.
    const bool is_read =
        m.kind == MessageKind::kReadIndex || m.kind == MessageKind::kReadIndexAnswer;
    if (m.term < term()) {
        if (!is_read) {
            refuse_old_term(m);
        }
        return is_read;
    }
    if (m.term == term()) {
        if (comes_from_leader && leads()) {
            return false;  // There is one leader a term (5.2), and it is this one.
        }
        if (comes_from_leader && has_diverged()) {
            return false;
        }
        if (comes_from_leader && (leader() != m.from || role() != Role::kFollower)) {
            become_follower(m.term, m.from);
        }
        return true;
    }
    const bool asks_about_future =
        m.kind == MessageKind::kPreVote || (m.kind == MessageKind::kPreVoteAnswer && !m.rejected);
    if (asks_about_future) {
        return true;
    }
    if (m.kind == MessageKind::kVote && !m.forced && election_.is_bound_to_leader(m)) {
        return false;
    }
    become_follower(m.term, comes_from_leader ? m.from : kNobody);
    return true;
}

// Tells our term to a deposed leader or an outdated candidate.
void Core::refuse_old_term(const Message& m) {
    const bool is_vote = m.kind == MessageKind::kPreVote || m.kind == MessageKind::kVote;
    if (!is_vote && !is_from_leader(m)) {
        return;
    }
    const MessageKind kind = m.kind == MessageKind::kPreVote ? MessageKind::kPreVoteAnswer
                             : m.kind == MessageKind::kVote  ? MessageKind::kVoteAnswer
                                                             : MessageKind::kAppendAnswer;
    Message answer = state_.message(kind, m.from);
    answer.rejected = true;
    answer.ceiling = state_.hard().ceiling;
    state_.send_when_promised(std::move(answer));
}

void Core::on(const Read& read) {
    if (context_.asleep && (!read.may_use_lease || context_.now >= lease_until())) {
        wake();
    }
    reads_.take(read, leader());
}

// ---- The storage

void Core::release() {
    for (Message& m : state_.release()) {
        if (m.to == id()) {
            handle(m);  // Our own vote, which counts once it is durable.
        } else if (m.term == term() || m.kind == MessageKind::kPreVoteAnswer) {
            state_.send_now(std::move(m));
        }
    }
}

void Core::on(const Persisted& answer) {
    const bool was_installing = snapshot_pending().has_value();
    if (!state_.take(answer)) {
        return;
    }
    if (was_installing && !snapshot_pending()) {
        applier_.skip_to(log().cut().index);
    }
    release();
    follower_.check_repaired();
    settle_membership();
    if (leads()) {
        replication_.advance_commit();
        proposals_.forget_committed();
        proposals_.leave_joint();
    }
}

// Until a write succeeds again, this replica does not lead, and accepts no more entries.
void Core::on(const PersistRefused& answer) {
    if (state_.take(answer) && role() != Role::kFollower) {
        become_follower(term(), kNobody);
    }
}

void Core::on(Fetched& fetched) {
    if (fetched.what.for_whom != id()) {
        if (leads()) {
            replication_.take(fetched);
        }
    } else if (!applier_.take(fetched)) {
        wake();  // A tick will retry the fetch.
    }
}

void Core::on(const OfferSnapshot& offer) {
    if (role() == Role::kFollower && !follower_.take_snapshot(offer)) {
        diverge();
    }
}

void Core::on(const Cut& cut) {
    CHECK(cut.index <= applier_.applied());
    if (state_.cut_to(cut.index)) {
        follow_membership();
    }
}

// ---- Sleep

// A large group stays awake: each entry would wake hundreds of members, and one dead learner would
// keep them from sleeping.
bool Core::can_sleep() const {
    return takes_proposals() && !context_.asleep && applier_.handed() == log().last_index() &&
           state_.is_all_durable() && !reads_.waits_for_followers() && !membership().is_joint() &&
           !membership().is_large() && replication_.is_idle() &&
           handover_.better_leader() == kNobody;
}

void Core::on(const Sleep&) {
    if (can_sleep()) {
        replication_.sleep();
    }
}

void Core::wake() {
    if (leads()) {
        replication_.wake();
    } else if (std::exchange(context_.asleep, false)) {
        election_.restart_timer();
        if (leader() != kNobody) {
            state_.send_now(state_.message(MessageKind::kWake, leader()));
        }
    }
}

}  // namespace distkv::raft
