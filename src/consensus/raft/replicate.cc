#include <iterator>

#include "raft/core.h"
#include "raft/progress.h"

namespace distkv::raft {

namespace {

// The most appends that one follower is sent in one pass.
constexpr std::size_t kAppendsPerPass = 64;

// For the learners of a large group. They hold no election, so a heartbeat only finds lost appends.
constexpr Duration kLearnerHeartbeat = std::chrono::milliseconds(500);

}  // namespace

// Keeps exactly one Progress for each other member.
void Core::sync_progress() {
    const std::vector<ReplicaId> everyone = membership_.everyone();
    for (auto it = progress_.begin(); it != progress_.end();) {
        if (std::ranges::binary_search(everyone, it->first)) {
            ++it;
            continue;
        }
        // Its last chance to learn from us that it has been removed.
        send_heartbeat(it->first, it->second, false);
        it = progress_.erase(it);
    }
    for (const ReplicaId id : everyone) {
        if (id != options_.id) {
            const auto [it, is_new] = progress_.try_emplace(id, log_.last_index() + 1);
            if (is_new) {
                it->second.heard = now_;
            }
        }
    }
    if (transfer_ && !membership_.is_voter(transfer_->to)) {
        transfer_.reset();
    }
}

void Core::append(EntryKind kind, Body body) {
    Entry entry{log_.last_index() + 1, hard_state_.term, kind, std::move(body)};
    const std::size_t bytes = cost_of(entry);
    log_.append(std::move(entry));
    if (kind == EntryKind::kNormal) {
        uncommitted_.emplace_back(log_.last_index(), bytes);
        uncommitted_bytes_ += bytes;
    }
}

// ---- Towards followers ------------------------------------------------------------------------

void Core::send_appends() {
    if (asleep_) {
        return;
    }
    for (auto& [id, progress] : progress_) {
        send_appends(id, progress);
    }
}

void Core::send_appends(ReplicaId to, Progress& progress) {
    for (std::size_t i = 0; i < kAppendsPerPass; ++i) {
        const bool has_more = progress.next <= log_.last_index();
        const bool may = progress.pace == Pace::kProbe
                             ? progress.inflight() == 0
                             : progress.pace == Pace::kReplicate && has_more &&
                                   progress.inflight() < options_.inflight_messages_max &&
                                   progress.inflight_bytes() < options_.inflight_bytes_max;
        if (!may || progress.fetching > 0 || !send_append(to, progress)) {
            return;
        }
    }
}

// Returns false if nothing was sent, because a fetch or a snapshot must come first.
bool Core::send_append(ReplicaId to, Progress& progress) {
    const std::optional<std::uint64_t> before = log_.term_at(progress.next - 1);
    if (!before) {  // The entries that it needs were cut.
        progress.to_snapshot(log_.cut().index);
        effects_.snapshots.push_back(to);
        return false;
    }
    std::vector<Entry> entries;
    if (progress.next <= log_.last_index()) {
        entries = log_.read(progress.next, log_.last_index(), options_.message_bytes_max);
        if (entries.empty()) {
            progress.fetching = progress.next;
            effects_.fetch.push_back({.for_whom = to,
                                      .term = hard_state_.term,
                                      .first = progress.next,
                                      .last = log_.last_index(),
                                      .bytes_max = options_.message_bytes_max});
            return false;
        }
    }
    send_append(to, progress, {progress.next - 1, *before}, std::move(entries));
    return true;
}

void Core::send_append(ReplicaId to, Progress& progress, Position before,
                       std::vector<Entry> entries) {
    Message m = message(MessageKind::kAppend, to);
    m.at = before;
    m.commit = hard_state_.commit;
    m.entries = std::move(entries);
    progress.commit_told = m.commit;
    const std::uint64_t last = before.index + m.entries.size();
    if (progress.pace == Pace::kReplicate) {
        progress.next = last + 1;
    }
    progress.sent(last, cost_of(m), now_);
    send_now(std::move(m));
}

// Appends carry the commit index. When they stop, a heartbeat must tell the final one.
void Core::tell_commit() {
    for (auto& [id, progress] : progress_) {
        const bool idle = progress.pace == Pace::kReplicate && progress.inflight() == 0;
        const std::uint64_t tellable = std::min(progress.match, hard_state_.commit);
        if (!asleep_ && idle && progress.commit_told < tellable) {
            send_heartbeat(id, progress, false);
        }
    }
}

void Core::send_heartbeat(ReplicaId to, Progress& progress, bool wants_answer) {
    Message m = message(MessageKind::kHeartbeat, to);
    m.commit = std::min(progress.match, hard_state_.commit);
    progress.commit_told = std::max(progress.commit_told, m.commit);
    if (wants_answer) {
        m.sent_at = now_;
        m.read_id = read_id_;
        m.lease = options_.leases ? options_.timeouts.election_min : Duration{};
        m.ceiling = hard_state_.ceiling;
        m.held_by_all = held_by_all_;
    }
    send_now(std::move(m));
}

// Heartbeats are due at multiples of their interval, so those of a node's groups share a frame.
void Core::send_heartbeats() {
    const Duration every = options_.timeouts.heartbeat;
    heartbeat_due_ = now_ + (every - now_.time_since_epoch() % every);
    // Each read begins a round too. If all learners read, rounds to all would cost their square.
    if (membership_.is_large() && now_ < learners_due_) {
        for (const ReplicaId id : membership_.all_voters()) {
            if (const auto found = progress_.find(id); found != progress_.end()) {
                send_heartbeat(id, found->second, true);
            }
        }
        return;
    }
    learners_due_ = now_ + kLearnerHeartbeat;
    held_by_all_ = std::min(durable_last_, held_for_others_);
    for (const auto& [id, progress] : progress_) {
        held_by_all_ = std::min(held_by_all_, progress.match);
    }
    for (auto& [id, progress] : progress_) {
        send_heartbeat(id, progress, true);
    }
}

// ---- From followers ---------------------------------------------------------------------------

void Core::take_append_answer(const Message& m) {
    const auto found = progress_.find(m.from);
    if (role_ != Role::kLeader || found == progress_.end()) {
        return;
    }
    Progress& progress = found->second;
    progress.heard = now_;
    if (m.rejected) {
        const bool is_stale = progress.pace == Pace::kReplicate ? m.at.index <= progress.match
                                                                : progress.next - 1 != m.at.index;
        if (m.forgot) {
            progress.match = std::min(progress.match, m.hint.index);
        } else if (is_stale || m.at.index == 0) {
            return;
        }
        // Probe at the last index where the terms may agree, and in any case below the one just
        // rejected. That may be below our cut, which leads to a snapshot.
        const std::uint64_t agree = log_.agree_below(m.hint.index, m.hint.term).index;
        const std::uint64_t at = std::min({agree, m.hint.index, m.at.index - 1});
        progress.to_probe(std::max(progress.match, at) + 1);
        return;
    }
    if (m.at.index > log_.last_index()) {
        return;  // No correct follower sends this.
    }
    take_match(progress, m.at.index);
    const bool has_come = progress.pace == Pace::kSnapshot && m.at.index >= progress.snapshot_index;
    // An answer to an older append says nothing about where the probe begins. The entries in
    // between may have arrived, and only be waiting for the disk.
    const bool has_found = progress.pace == Pace::kProbe && progress.next == progress.match + 1;
    if (has_found || has_come) {
        progress.to_replicate();
    }
    continue_transfer();
}

// The follower's log matches ours up to `index`, and is durable.
void Core::take_match(Progress& progress, std::uint64_t index) {
    progress.acked(index);
    if (index > progress.match && index <= log_.last_index()) {
        progress.match = index;
        progress.next = std::max(progress.next, index + 1);
        advance_commit();
    }
}

void Core::take_heartbeat_answer(const Message& m) {
    const auto found = progress_.find(m.from);
    if (role_ != Role::kLeader || found == progress_.end()) {
        return;
    }
    if (m.sent_at > now_ || m.read_id > read_id_ || m.ceiling > hard_state_.ceiling) {
        return;  // It answers something that we never sent. No correct follower does that.
    }
    Progress& progress = found->second;
    progress.heard = now_;
    progress.read_acked = std::max(progress.read_acked, m.read_id);
    progress.ceiling_acked = std::max(progress.ceiling_acked, m.ceiling);
    take_lease(progress, m.sent_at, m.lease);
    take_match(progress, m.hint.index);  // Its acknowledgement may have been lost.
    // Probe again if an append sent before this heartbeat has not arrived, or if the follower has
    // restarted: then it trusts none of its log until an append verifies it. Entries that have
    // arrived but are not durable yet are not sent again.
    const bool lost = m.at.index < progress.sent_before(m.sent_at).value_or(0);
    // Any append in flight will verify it: the network keeps frames for a node that restarts.
    const bool anew = progress.pace == Pace::kReplicate && m.at.index < progress.match &&
                      progress.inflight() == 0;
    if (lost || anew || (m.forgot && m.at.index < progress.match)) {
        progress.match = m.forgot ? std::min(progress.match, m.at.index) : progress.match;
        const std::uint64_t probed = progress.pace == Pace::kProbe && !m.forgot ? progress.next : 0;
        progress.to_probe(std::max({progress.match + 1, m.at.index + 1, probed}));
    }
    confirm_reads();
    leave_joint();
}

void Core::take_lease(Progress& progress, MonoTime sent_at, Duration promised) const {
    // The two oscillators may drift in opposite directions.
    const Duration lease = std::min(promised, options_.timeouts.election_max);
    const Duration error = (options_.drift + options_.drift).over(lease);
    progress.lease_until = std::max(progress.lease_until, sent_at + lease - error);
}

std::uint64_t Core::match_of(ReplicaId id) const {
    if (id == options_.id) {
        return durable_last_;
    }
    const auto found = progress_.find(id);
    return found == progress_.end() ? 0 : found->second.match;
}

void Core::advance_commit() {
    if (role_ != Role::kLeader) {
        return;
    }
    const std::uint64_t reached =
        membership_.committed([this](ReplicaId id) { return match_of(id); });
    if (reached <= hard_state_.commit || reached > log_.last_index()) {
        return;
    }
    // Raft 5.4.2: count only entries of our own term; those before are committed with them.
    if (log_.term_at(reached) != hard_state_.term && !MUTANT(raft_commits_prior_term_by_counting)) {
        return;
    }
    commit_to(reached);
    settle_membership();
    reads_unsent_ = reads_unsent_ || !reads_.empty();
}

// A member counts as caught up while it answers and closely follows the stream of appends.
bool Core::has_caught_up(ReplicaId id) const {
    constexpr std::uint64_t kEntriesBehindMax = 256;
    if (role_ != Role::kLeader) {
        return false;
    }
    if (id == options_.id) {
        return true;
    }
    const auto found = progress_.find(id);
    if (found == progress_.end() || found->second.pace != Pace::kReplicate) {
        return false;
    }
    const Progress& progress = found->second;
    const bool is_seldom_asked = membership_.is_large() && !membership_.is_voter(id);
    const Duration pause = is_seldom_asked ? kLearnerHeartbeat : Duration{};
    const bool answers = asleep_ || now_ - progress.heard < options_.timeouts.election_max + pause;
    return answers && progress.match + kEntriesBehindMax >= hard_state_.commit;
}

// A leader that is cut off steps down. So does one that hears a majority, but not the regions that
// a commit also needs: another replica may reach them. It then lets the others campaign first, or
// that majority would elect it again at once.
void Core::check_quorum() {
    check_due_ = now_ + options_.timeouts.election_min;
    const auto heard = [this](ReplicaId id) {
        if (id == options_.id) {
            return true;
        }
        const auto found = progress_.find(id);
        return found != progress_.end() &&
               now_ - found->second.heard < options_.timeouts.election_max;
    };
    if (!membership_.can_commit(heard)) {
        if (membership_.is_quorum(heard)) {
            no_campaign_until_ = now_ + 5 * options_.timeouts.election_max;
        }
        become_follower(hard_state_.term, kNobody);
        return;
    }
    if (transfer_ && now_ >= transfer_->gives_up) {
        transfer_.reset();
        if (lease_given_up_ && options_.leases) {
            // Only a new term brings the lease back, and streams between regions depend on it.
            become_follower(hard_state_.term, kNobody);
            campaign(true);
            return;
        }
    }
    prefer_priority();
}

// ---- Snapshots --------------------------------------------------------------------------------

void Core::on(const SnapshotSent& sent) {
    const auto found = progress_.find(sent.to);
    if (role_ != Role::kLeader || found == progress_.end()) {
        return;
    }
    Progress& progress = found->second;
    if (progress.pace != Pace::kSnapshot) {
        return;
    }
    const std::uint64_t next =
        sent.delivered ? std::max(progress.match, sent.at.index) + 1 : progress.match + 1;
    progress.to_probe(std::min(next, log_.last_index() + 1));
    // Send nothing until the follower answers a heartbeat: it may be busy, or gone.
    progress.sent(progress.next - 1, 0, now_);
}

// ---- The progress of one member

void Progress::sent(std::uint64_t last, std::size_t bytes, MonoTime now) {
    inflight_.push_back({last, bytes, now});
    inflight_bytes_ += bytes;
}

void Progress::acked(std::uint64_t index) {
    while (!inflight_.empty() && inflight_.front().last <= index) {
        inflight_bytes_ -= inflight_.front().bytes;
        inflight_.pop_front();
    }
}

std::optional<std::uint64_t> Progress::sent_before(MonoTime at) const {
    const auto after = std::ranges::lower_bound(inflight_, at, {}, &Sent::at);
    return after == inflight_.begin() ? std::nullopt : std::optional(std::prev(after)->last);
}

void Progress::to_probe(std::uint64_t next_index) {
    pace = Pace::kProbe;
    next = next_index;
    fetching = 0;
    snapshot_index = 0;
    inflight_.clear();
    inflight_bytes_ = 0;
}

void Progress::to_replicate() {
    if (inflight_.empty() || next > match + 1) {
        to_probe(match + 1);
    } else {
        next = inflight_.back().last + 1;
    }
    pace = Pace::kReplicate;
}

void Progress::to_snapshot(std::uint64_t index) {
    to_probe(match + 1);
    pace = Pace::kSnapshot;
    snapshot_index = index;
}

}  // namespace distkv::raft
