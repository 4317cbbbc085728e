#include "raft/replication.h"

namespace distkv::raft {

namespace {

// The most appends that one follower is sent in one pass.
constexpr std::size_t kAppendsPerPass = 64;

// For the learners of a large group. They hold no election, so a heartbeat only finds lost appends.
constexpr Duration kLearnerHeartbeat = std::chrono::milliseconds(500);

}  // namespace

void Replication::begin_term(Hlc stamp_floor) {
    lease_given_up_ = false;
    ceiling_used_ = stamp_floor;
    std::map<ReplicaId, Progress> before = std::exchange(progress_, {});
    sync_progress();
    if (MUTANT(raft_read_id_reused)) {
        read_id_ = 0;
        for (auto& [id, progress] : progress_) {
            const auto found = before.find(id);
            progress.read_acked = found == before.end() ? 0 : found->second.read_acked;
        }
    }
    check_due_ = context_.now + context_.options.timeouts.election_max;
    term_start_ = state_.log().last_index() + 1;
    append(EntryKind::kNoop, {});
    send_heartbeats();
}

void Replication::sync_progress() {
    const std::vector<ReplicaId> everyone = state_.membership().everyone();
    for (auto it = progress_.begin(); it != progress_.end();) {
        if (std::ranges::binary_search(everyone, it->first)) {
            ++it;
            continue;
        }
        // This heartbeat is the member's last chance to learn that it has been removed.
        send_heartbeat(it->first, it->second, false);
        it = progress_.erase(it);
    }
    for (const ReplicaId id : everyone) {
        if (id != context_.options.id) {
            const auto [it, is_new] = progress_.try_emplace(id, state_.log().last_index() + 1);
            if (is_new) {
                it->second.heard = context_.now;
            }
        }
    }
}

void Replication::append(EntryKind kind, Body body) {
    state_.append({state_.log().last_index() + 1, state_.hard().term, kind, std::move(body)});
}

// ---- Towards followers

void Replication::send_appends() {
    if (context_.asleep) {
        return;
    }
    for (auto& [id, progress] : progress_) {
        send_appends(id, progress);
    }
    if (!context_.options.tells_commit_late) {
        tell_commit();
    }
}

void Replication::send_appends(ReplicaId to, Progress& progress) {
    for (std::size_t i = 0; i < kAppendsPerPass; ++i) {
        const bool has_more = progress.next <= state_.log().last_index();
        const bool may = progress.pace == Pace::kProbe
                             ? progress.inflight() == 0
                             : progress.pace == Pace::kReplicate && has_more &&
                                   progress.inflight() < context_.options.inflight_messages_max &&
                                   progress.inflight_bytes() < context_.options.inflight_bytes_max;
        if (!may || progress.fetching > 0 || !send_append(to, progress)) {
            return;
        }
    }
}

// Returns false if nothing was sent, because a fetch or a snapshot must come first.
bool Replication::send_append(ReplicaId to, Progress& progress) {
    const std::optional<std::uint64_t> before = state_.log().term_at(progress.next - 1);
    if (!before) {  // The entries that it needs were cut.
        progress.to_snapshot(state_.log().cut().index);
        context_.effects.snapshots.push_back(to);
        return false;
    }
    std::vector<Entry> entries;
    if (progress.next <= state_.log().last_index()) {
        entries = state_.log().read(progress.next, state_.log().last_index(),
                                    context_.options.message_bytes_max);
        if (entries.empty()) {
            progress.fetching = progress.next;
            context_.effects.fetch.push_back({.for_whom = to,
                                              .term = state_.hard().term,
                                              .first = progress.next,
                                              .last = state_.log().last_index(),
                                              .bytes_max = context_.options.message_bytes_max});
            return false;
        }
    }
    send_append(to, progress, {progress.next - 1, *before}, std::move(entries));
    return true;
}

void Replication::send_append(ReplicaId to, Progress& progress, Position before,
                              std::vector<Entry> entries) {
    Message m = state_.message(MessageKind::kAppend, to);
    m.at = before;
    m.commit = state_.hard().commit;
    m.entries = std::move(entries);
    progress.commit_told = m.commit;
    const std::uint64_t last = before.index + m.entries.size();
    if (progress.pace == Pace::kReplicate) {
        progress.next = last + 1;
    }
    progress.sent(last, cost_of(m), context_.now);
    state_.send_now(std::move(m));
}

void Replication::take(Fetched& fetched) {
    Progress* const progress = find(fetched.what.for_whom);
    if (progress == nullptr || fetched.what.term != state_.hard().term) {
        return;
    }
    if (progress->fetching != fetched.what.first) {
        return;  // The answer to an earlier fetch, which is obsolete.
    }
    progress->fetching = 0;
    if (progress->next != fetched.what.first) {
        return;  // The follower has advanced meanwhile, and needs other entries.
    }
    const std::optional<std::uint64_t> before = state_.log().term_at(progress->next - 1);
    if (fetched.entries && !fetched.entries->empty() && before) {
        send_append(fetched.what.for_whom, *progress, {progress->next - 1, *before},
                    *std::move(fetched.entries));
    } else {
        // The entries were cut or are unreadable. Retry when the follower answers a heartbeat.
        progress->to_probe(progress->match + 1);
        progress->sent(progress->match, 0, context_.now);
    }
}

void Replication::take(const SnapshotSent& sent) {
    Progress* const progress = find(sent.to);
    if (progress == nullptr || progress->pace != Pace::kSnapshot) {
        return;
    }
    const std::uint64_t next =
        sent.delivered ? std::max(progress->match, sent.at.index) + 1 : progress->match + 1;
    progress->to_probe(std::min(next, state_.log().last_index() + 1));
    // Send nothing until the follower answers a heartbeat: it may be busy, or gone.
    progress->sent(progress->next - 1, 0, context_.now);
}

// Appends carry the commit index. When they stop, a heartbeat must tell the final one.
void Replication::tell_commit() {
    for (auto& [id, progress] : progress_) {
        const bool idle = progress.pace == Pace::kReplicate && progress.inflight() == 0;
        const std::uint64_t tellable = std::min(progress.match, state_.hard().commit);
        if (idle && progress.commit_told < tellable) {
            send_heartbeat(id, progress, false);
        }
    }
}

void Replication::send_heartbeat(ReplicaId to, Progress& progress, bool wants_answer) {
    Message m = state_.message(MessageKind::kHeartbeat, to);
    m.commit = std::min(progress.match, state_.hard().commit);
    progress.commit_told = std::max(progress.commit_told, m.commit);
    if (wants_answer) {
        m.sent_at = context_.now;
        m.read_id = read_id_;
        m.lease = context_.options.leases ? context_.options.timeouts.election_min : Duration{};
        m.ceiling = state_.hard().ceiling;
        m.held_by_all = held_by_all_;
    }
    state_.send_now(std::move(m));
}

// Heartbeats are due at multiples of their interval, so those of a node's groups share a frame.
void Replication::send_heartbeats() {
    const Duration every = context_.options.timeouts.heartbeat;
    heartbeat_due_ = context_.now + (every - context_.now.time_since_epoch() % every);
    // Each read begins a round of heartbeats. If all learners read and each round went to all of
    // them, the number of messages would grow with the square of their number.
    if (state_.membership().is_large() && context_.now < learners_due_) {
        for (const ReplicaId id : state_.membership().all_voters()) {
            if (Progress* const progress = find(id)) {
                send_heartbeat(id, *progress, true);
            }
        }
        return;
    }
    learners_due_ = context_.now + kLearnerHeartbeat;
    held_by_all_ = std::min(state_.durable_last(), held_for_others_);
    for (const auto& [id, progress] : progress_) {
        held_by_all_ = std::min(held_by_all_, progress.match);
    }
    for (auto& [id, progress] : progress_) {
        send_heartbeat(id, progress, true);
    }
}

std::uint64_t Replication::begin_round() {
    ++read_id_;
    send_heartbeats();
    return read_id_;
}

// ---- From followers

bool Replication::take_answer(const Message& m) {
    Progress* const progress = find(m.from);
    return progress != nullptr &&
           (m.kind == MessageKind::kAppendAnswer ? take_append_answer(m, *progress)
                                                 : take_heartbeat_answer(m, *progress));
}

bool Replication::take_append_answer(const Message& m, Progress& progress) {
    progress.heard = context_.now;
    if (m.rejected) {
        const bool is_stale = progress.pace == Pace::kReplicate ? m.at.index <= progress.match
                                                                : progress.next - 1 != m.at.index;
        if (m.forgot) {
            progress.match = std::min(progress.match, m.hint.index);
        } else if (is_stale || m.at.index == 0) {
            return false;
        }
        // Probe at the last index where the terms may agree, and in any case below the one just
        // rejected. That may be below our cut, which leads to a snapshot.
        const std::uint64_t agree = state_.log().agree_below(m.hint.index, m.hint.term).index;
        const std::uint64_t at = std::min({agree, m.hint.index, m.at.index - 1});
        progress.to_probe(std::max(progress.match, at) + 1);
        return false;
    }
    if (m.at.index > state_.log().last_index()) {
        return false;  // No correct follower sends this.
    }
    take_match(progress, m.at.index);
    const bool has_come = progress.pace == Pace::kSnapshot && m.at.index >= progress.snapshot_index;
    // An answer to an older append says nothing about where the probe begins. The entries in
    // between may have arrived, and only be waiting for the disk.
    const bool has_found = progress.pace == Pace::kProbe && progress.next == progress.match + 1;
    if (has_found || has_come) {
        progress.to_replicate();
    }
    return true;
}

// The follower's log matches ours up to `index`, and is durable.
void Replication::take_match(Progress& progress, std::uint64_t index) {
    progress.acked(index);
    if (index > progress.match && index <= state_.log().last_index()) {
        progress.match = index;
        progress.next = std::max(progress.next, index + 1);
        advance_commit();
    }
}

bool Replication::take_heartbeat_answer(const Message& m, Progress& progress) {
    if (m.sent_at > context_.now || m.read_id > read_id_ || m.ceiling > state_.hard().ceiling) {
        return false;  // It answers something that we never sent. No correct follower does that.
    }
    progress.heard = context_.now;
    progress.read_acked = std::max(progress.read_acked, m.read_id);
    progress.ceiling_acked = std::max(progress.ceiling_acked, m.ceiling);
    take_lease(progress, m.sent_at, m.lease);
    take_match(progress, m.hint.index);  // Its acknowledgement may have been lost.
    // Probe again if an append sent before this heartbeat has not arrived, or if the follower has
    // restarted: then it trusts none of its log until an append verifies it. Entries that have
    // arrived but are not durable yet are not sent again.
    const bool lost = m.at.index < progress.sent_before(m.sent_at).value_or(0);
    // No probe is needed while an append is in flight. The network keeps frames for a node that
    // restarts, so that append will arrive, and verify the log.
    const bool anew = progress.pace == Pace::kReplicate && m.at.index < progress.match &&
                      progress.inflight() == 0;
    if (lost || anew || (m.forgot && m.at.index < progress.match)) {
        progress.match = m.forgot ? std::min(progress.match, m.at.index) : progress.match;
        const std::uint64_t probed = progress.pace == Pace::kProbe && !m.forgot ? progress.next : 0;
        progress.to_probe(std::max({progress.match + 1, m.at.index + 1, probed}));
    }
    return true;
}

void Replication::take(const PeerContact& contact) {
    if (Progress* const progress = find(contact.peer)) {
        progress->heard = std::max(progress->heard, contact.sent_at);
        take_lease(*progress, contact.sent_at, contact.lease);
    }
}

void Replication::take_lease(Progress& progress, MonoTime sent_at, Duration promised) const {
    // The two oscillators may drift in opposite directions.
    const Duration lease = std::min(promised, context_.options.timeouts.election_max);
    const Duration error = (context_.options.drift + context_.options.drift).over(lease);
    progress.lease_until = std::max(progress.lease_until, sent_at + lease - error);
}

// ---- What a majority has answered

template <class T>
T Replication::value_of(ReplicaId id, T Progress::* field, T own) const {
    if (id == context_.options.id) {
        return own;
    }
    const Progress* const progress = find(id);
    return progress == nullptr ? T{} : progress->*field;
}

std::uint64_t Replication::match_of(ReplicaId id) const {
    return value_of(id, &Progress::match, state_.durable_last());
}

void Replication::advance_commit() {
    const std::uint64_t reached =
        state_.membership().committed([this](ReplicaId id) { return match_of(id); });
    if (reached <= state_.hard().commit || reached > state_.log().last_index()) {
        return;
    }
    // Raft 5.4.2: count only entries of our own term; those before are committed with them.
    if (state_.log().term_at(reached) != state_.hard().term &&
        !MUTANT(raft_commits_prior_term_by_counting)) {
        return;
    }
    state_.commit_to(reached);
}

std::uint64_t Replication::confirmed_round() const {
    return state_.membership().reached(
        [this](ReplicaId id) { return value_of(id, &Progress::read_acked, UINT64_MAX); });
}

MonoTime Replication::lease_until() const {
    if (!context_.options.leases || lease_given_up_ || !has_committed_in_term()) {
        return MonoTime::min();
    }
    const std::uint64_t until = state_.membership().reached([this](ReplicaId id) {
        const MonoTime at = value_of(id, &Progress::lease_until, MonoTime::max());
        return static_cast<std::uint64_t>(std::max(at, MonoTime{}).time_since_epoch().count());
    });
    return MonoTime(Duration(static_cast<std::int64_t>(until)));
}

Hlc Replication::ceiling() const {
    const Hlc reached{state_.membership().reached([this](ReplicaId id) {
        return value_of(id, &Progress::ceiling_acked, state_.durable().ceiling).word;
    })};
    ceiling_used_ = std::max(ceiling_used_, reached);
    return reached;
}

void Replication::take(const WantCeiling& want) {
    if (want.up_to > state_.hard().ceiling) {
        wake();
        state_.raise_ceiling(want.up_to);
        send_heartbeats();
    }
}

// A member counts as caught up while it answers and closely follows the stream of appends.
bool Replication::has_caught_up(ReplicaId id) const {
    constexpr std::uint64_t kEntriesBehindMax = 256;
    if (id == context_.options.id) {
        return true;
    }
    const Progress* const progress = find(id);
    if (progress == nullptr || progress->pace != Pace::kReplicate) {
        return false;
    }
    const bool is_seldom_asked =
        state_.membership().is_large() && !state_.membership().is_voter(id);
    const Duration pause = is_seldom_asked ? kLearnerHeartbeat : Duration{};
    const bool answers = context_.asleep || context_.now - progress->heard <
                                                context_.options.timeouts.election_max + pause;
    return answers && progress->match + kEntriesBehindMax >= state_.hard().commit;
}

bool Replication::hears(ReplicaId id) const {
    const Progress* const progress = find(id);
    return id == context_.options.id ||
           (progress != nullptr &&
            context_.now - progress->heard < context_.options.timeouts.election_max);
}

// ---- Sleep

bool Replication::is_idle() const {
    const std::uint64_t last = state_.log().last_index();
    return state_.hard().commit == last && std::ranges::all_of(progress_, [&](const auto& other) {
               const Progress& progress = other.second;
               return progress.pace == Pace::kReplicate && progress.match == last &&
                      progress.commit_told == last;
           });
}

void Replication::sleep() {
    CHECK(is_idle());
    for (const auto& [id, progress] : progress_) {
        Message m = state_.message(MessageKind::kSleep, id);
        m.at = state_.log().last();
        m.ceiling = ceiling();
        state_.send_now(std::move(m));
    }
    context_.asleep = true;
}

void Replication::wake() {
    if (!std::exchange(context_.asleep, false)) {
        return;
    }
    for (auto& [id, progress] : progress_) {
        progress.heard = std::max(progress.heard, context_.now);
    }
    check_due_ = context_.now + context_.options.timeouts.election_max;
    send_heartbeats();
}

void Replication::say_goodbye() {
    for (auto& [id, progress] : progress_) {
        send_heartbeat(id, progress, false);
    }
}

}  // namespace distkv::raft
