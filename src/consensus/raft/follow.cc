
#include "raft/core.h"

namespace distkv::raft {

void Core::heard_leader(const Message& m) {
    leader_heard_ = now_;
    held_by_all_ = std::max(held_by_all_, m.held_by_all);
    wait_for_election();
}

void Core::take_append(Message& m) {
    heard_leader(m);
    if (snapshot_ || (refused_ && !m.entries.empty())) {
        return;  // The leader will resend it.
    }
    const auto differs = [this](const Entry& entry) { return contradicts(entry.position()); };
    if (is_guarded() && (contradicts(m.at) || std::ranges::any_of(m.entries, differs))) {
        diverge();
        return;
    }
    const std::uint64_t matched = m.at.index + m.entries.size();
    if (matched <= hard_state_.commit) {
        // An old append, or a leader that does not know our position yet.
        const std::uint64_t known = std::max(matched, presumed_match());
        verified_ = std::max(verified_, known);
        acknowledge(m, known);
        return;
    }
    if (m.at.index >= log_.cut().index && !log_.holds(m.at)) {
        reject_append(m);
        return;
    }
    for (Entry& entry : m.entries) {
        if (entry.index < log_.cut().index || log_.holds(entry.position())) {
            continue;
        }
        if (entry.index <= hard_state_.commit) {
            return;  // No leader contradicts committed entries, least of all our cut.
        }
        if (entry.index <= log_.last_index()) {
            truncate_log(entry.index);
        }
        log_.append(std::move(entry));
    }
    verified_ = std::max(verified_, matched);
    check_repaired();
    commit_to(std::min(m.commit, verified_));
    acknowledge(m, MUTANT(raft_acks_unverified_suffix) ? log_.last_index() : matched);
    settle_membership();
}

// Acknowledges only what the append covered: our later entries may be from another leader.
void Core::acknowledge(const Message& m, std::uint64_t matched) {
    Message answer = message(MessageKind::kAppendAnswer, m.from);
    answer.at.index = matched;
    if (matched <= durable_last_) {
        hold(promise_dirty_ ? sequence_ + 1 : promise_sequence_, std::move(answer));
    } else {
        send_when_durable(std::move(answer));
    }
}

void Core::reject_append(const Message& m) {
    Message answer = message(MessageKind::kAppendAnswer, m.from);
    answer.rejected = true;
    answer.at = m.at;
    answer.hint = log_.agree_below(m.at.index, m.at.term);
    answer.forgot = is_repairing();
    send_when_promised(std::move(answer));
}

void Core::take_heartbeat(const Message& m) {
    heard_leader(m);
    // A heartbeat's commit index covers only what we have acknowledged. If our log ends before it,
    // we run on an older copy of our disk, and the leader would never send those entries again.
    if (m.commit > std::max(log_.last_index(), hard_state_.repair.index)) {
        hard_state_.repair = {m.commit, hard_state_.term};
        promise_changed();
    }
    commit_to(std::min(m.commit, verified_));
    settle_membership();
    if (m.sent_at == MonoTime{}) {
        return;
    }
    Message answer = message(MessageKind::kHeartbeatAnswer, m.from);
    answer.at.index = verified_;
    answer.hint.index =
        MUTANT(raft_acks_unverified_suffix) ? durable_last_ : std::min(verified_, durable_last_);
    answer.read_id = m.read_id;
    answer.sent_at = m.sent_at;
    answer.forgot = is_repairing();
    if (options_.leases && m.lease > Duration{}) {
        answer.lease = std::min(m.lease, options_.lease_max);
        promised_until_ = std::max(promised_until_, now_ + answer.lease);
        promised_to_ = m.from;
    }
    if (m.ceiling > hard_state_.ceiling) {
        hard_state_.ceiling = m.ceiling;
        promise_changed();
    }
    answer.ceiling = m.ceiling;
    send_when_promised(std::move(answer));
}

// Damage destroyed entries that we had acknowledged. They are back once our verified log reaches as
// far as it ever did, or holds an entry of a term that began without our vote. That term's leader
// was elected by others, one of which had all committed entries.
void Core::check_repaired() {
    if (!is_repairing()) {
        return;
    }
    const std::uint64_t proven = std::min(durable_last_, verified_);
    const std::optional<std::uint64_t> term = log_.term_at(proven);
    if (proven >= hard_state_.repair.index || (term && *term > hard_state_.repair.term)) {
        hard_state_.repair = {};
        promise_changed();
    }
}

void Core::on(const OfferSnapshot& offer) {
    const Position at = offer.meta.at;
    if (role_ != Role::kFollower || snapshot_) {
        return;
    }
    if (at.term > hard_state_.term) {
        return;  // The leader's next heartbeat brings its term, and then it offers this again.
    }
    if (has_diverged() || contradicts(at)) {
        diverge();
        return;
    }
    Message append = message(MessageKind::kAppend, options_.id);
    append.from = offer.from;
    if (at.index <= hard_state_.commit) {
        acknowledge(append, std::max(at.index, presumed_match()));
        return;
    }
    if (log_.holds(at)) {
        verified_ = std::max(verified_, at.index);
        commit_to(at.index);
        acknowledge(append, at.index);
        settle_membership();
        return;
    }
    log_.reset(at, offer.meta.membership);
    verified_ = at.index;
    for (Flight& flight : flights_) {
        flight.last = 0;  // Its entries belong to the discarded log.
    }
    asked_last_ = at.index;
    durable_last_ = std::min(durable_last_, at.index);
    hard_state_.commit = at.index;
    commit_dirty_ = true;
    snapshot_ = offer.meta;
    snapshot_asked_ = false;
    Message answer = message(MessageKind::kAppendAnswer, offer.from);
    answer.at.index = at.index;
    send_when_durable(std::move(answer));
}

}  // namespace distkv::raft
