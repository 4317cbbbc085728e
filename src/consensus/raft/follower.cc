#include "raft/follower.h"

namespace distkv::raft {

// Both steps belong together on a follower, whose role no change of the membership affects.
void Follower::commit_to(std::uint64_t index) {
    CHECK(index <= verified_);
    state_.commit_to(index);
    state_.adopt_membership();
}

bool Follower::take_append(Message& m) {
    if (state_.snapshot() || (state_.is_refused() && !m.entries.empty())) {
        return true;  // The leader will resend it.
    }
    const auto differs = [this](const Entry& entry) {
        return guard_.contradicts(entry.position());
    };
    if (guard_.is_on() && (guard_.contradicts(m.at) || std::ranges::any_of(m.entries, differs))) {
        return false;
    }
    const std::uint64_t matched = m.at.index + m.entries.size();
    if (matched <= state_.hard().commit) {
        // An old append, or a leader that does not know our position yet.
        const std::uint64_t known = std::max(matched, guard_.presumed_match());
        verified_ = std::max(verified_, known);
        acknowledge(m.from, known);
        return true;
    }
    if (m.at.index >= state_.log().cut().index && !state_.log().holds(m.at)) {
        reject_append(m);
        return true;
    }
    for (Entry& entry : m.entries) {
        if (entry.index < state_.log().cut().index || state_.log().holds(entry.position())) {
            continue;
        }
        if (entry.index <= state_.hard().commit) {
            return true;  // No leader contradicts committed entries, least of all our cut.
        }
        if (entry.index <= state_.log().last_index()) {
            state_.truncate(entry.index);
            verified_ = std::min(verified_, entry.index - 1);
        }
        state_.append(std::move(entry));
    }
    verified_ = std::max(verified_, matched);
    check_repaired();
    commit_to(std::min(m.commit, verified_));
    acknowledge(m.from, MUTANT(raft_acks_unverified_suffix) ? state_.log().last_index() : matched);
    return true;
}

void Follower::acknowledge(ReplicaId leader, std::uint64_t matched) {
    Message answer = state_.message(MessageKind::kAppendAnswer, leader);
    answer.at.index = matched;
    if (matched <= state_.durable_last()) {
        state_.send_when_promised(std::move(answer));
    } else {
        state_.send_when_durable(std::move(answer));
    }
}

void Follower::reject_append(const Message& m) {
    Message answer = state_.message(MessageKind::kAppendAnswer, m.from);
    answer.rejected = true;
    answer.at = m.at;
    answer.hint = state_.log().agree_below(m.at.index, m.at.term);
    answer.forgot = state_.is_repairing();
    state_.send_when_promised(std::move(answer));
}

void Follower::take_heartbeat(const Message& m, Duration lease) {
    // A heartbeat's commit index covers only what we have acknowledged. If our log ends before it,
    // we run on an older copy of our disk, and the leader would never send those entries again.
    if (m.commit > std::max(state_.log().last_index(), state_.hard().repair.index)) {
        state_.set_repair({m.commit, state_.hard().term});
    }
    commit_to(std::min(m.commit, verified_));
    if (m.sent_at == MonoTime{}) {
        return;
    }
    Message answer = state_.message(MessageKind::kHeartbeatAnswer, m.from);
    answer.at.index = verified_;
    answer.hint.index = MUTANT(raft_acks_unverified_suffix)
                            ? state_.durable_last()
                            : std::min(verified_, state_.durable_last());
    answer.read_id = m.read_id;
    answer.sent_at = m.sent_at;
    answer.forgot = state_.is_repairing();
    answer.lease = lease;
    if (m.ceiling > state_.hard().ceiling) {
        state_.raise_ceiling(m.ceiling);
    }
    answer.ceiling = m.ceiling;
    state_.send_when_promised(std::move(answer));
}

// Damage destroyed entries that we had acknowledged. They are back once our verified log reaches as
// far as it ever did, or holds an entry of a term that began without our vote. That term's leader
// was elected by others, one of which had all committed entries.
void Follower::check_repaired() {
    if (!state_.is_repairing()) {
        return;
    }
    const std::uint64_t proven = std::min(state_.durable_last(), verified_);
    const std::optional<std::uint64_t> term = state_.log().term_at(proven);
    if (proven >= state_.hard().repair.index || (term && *term > state_.hard().repair.term)) {
        state_.set_repair({});
    }
}

bool Follower::take_snapshot(const OfferSnapshot& offer) {
    const Position at = offer.meta.at;
    if (state_.snapshot()) {
        return true;
    }
    if (at.term > state_.hard().term) {
        return true;  // The leader's next heartbeat brings its term, and then it offers this again.
    }
    if (guard_.has_diverged() || guard_.contradicts(at)) {
        return false;
    }
    if (at.index <= state_.hard().commit) {
        acknowledge(offer.from, std::max(at.index, guard_.presumed_match()));
    } else if (state_.log().holds(at)) {
        verified_ = std::max(verified_, at.index);
        commit_to(at.index);
        acknowledge(offer.from, at.index);
    } else {
        state_.install(offer.meta);
        verified_ = at.index;
        Message answer = state_.message(MessageKind::kAppendAnswer, offer.from);
        answer.at.index = at.index;
        state_.send_when_durable(std::move(answer));
    }
    return true;
}

void Follower::take_sleep(const Message& m, bool has_reads) {
    if (context_.asleep) {
        return;
    }
    const bool whole = state_.log().last() == m.at && !state_.is_repairing() && !state_.snapshot();
    if (whole) {
        verified_ = std::max(verified_, m.at.index);
        commit_to(m.at.index);
    }
    if (whole && state_.durable_last() == m.at.index && state_.is_all_durable() && !has_reads) {
        context_.asleep = true;
        slept_ceiling_ = m.ceiling;
        return;
    }
    state_.send_now(state_.message(MessageKind::kWake, m.from));
}

}  // namespace distkv::raft
