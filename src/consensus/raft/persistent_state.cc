#include "raft/persistent_state.h"

namespace distkv::raft {

namespace {

constexpr std::size_t kPersistBytesMax = std::size_t{8} << 20;

}  // namespace

PersistentState::PersistentState(Context& context, const Start& start)
    : context_(context),
      hard_(start.hard_state),
      membership_(start.membership),
      membership_index_(start.cut.index),
      log_(start.cut, start.membership),
      durable_(start.hard_state) {
    CHECK(start.applied >= start.cut.index);
    std::uint64_t last_seen = start.cut.index;
    for (const Entry& entry : start.entries) {
        last_seen = entry.index;
        if (start.damage && entry.index >= start.damage->first) {
            continue;  // The leader resends the entries after the damage, with the lost ones.
        }
        log_.append_known(entry.position());
        if (entry.kind == EntryKind::kMembership) {
            auto membership = Membership::decode(entry.body.view());
            CHECK(membership.has_value());
            log_.note_membership(entry.index, *std::move(membership));
        }
    }
    if (start.damage) {
        CHECK(start.damage->first > start.applied);
        const std::uint64_t lost = std::max(start.damage->last, last_seen);
        set_repair({std::max(hard_.repair.index, lost), hard_.term});
    }
    asked_last_ = durable_last_ = log_.last_index();
    CHECK(log_.last_index() >= start.applied);
    if (MUTANT(raft_replay_regresses_membership)) {
        hard_.commit = start.applied;
    } else {
        const std::uint64_t commit = std::max(hard_.commit, start.applied);
        hard_.commit = std::min(commit, log_.last_index());
        const Log::Decided decided = log_.membership_at(hard_.commit);
        membership_ = *decided.membership;
        membership_index_ = decided.index;
    }
    durable_.commit = hard_.commit;
}

std::optional<std::uint64_t> PersistentState::pending_change() const {
    return log_.change_above(membership_index_);
}

// ---- Changes

void PersistentState::begin_term(std::uint64_t term) {
    CHECK(term > hard_.term);
    hard_.term = term;
    hard_.vote = kNobody;
    promise_dirty_ = true;
    held_.clear();
}

void PersistentState::vote_for(ReplicaId candidate) {
    CHECK(hard_.vote == kNobody, "a second vote in one term");
    hard_.vote = candidate;
    promise_dirty_ = true;
}

void PersistentState::raise_ceiling(Hlc ceiling) {
    hard_.ceiling = std::max(hard_.ceiling, ceiling);
    promise_dirty_ = true;
}

void PersistentState::set_repair(Position repair) {
    hard_.repair = repair;
    promise_dirty_ = true;
}

void PersistentState::truncate(std::uint64_t from) {
    CHECK(from > hard_.commit);
    log_.truncate(from);
    asked_last_ = std::min(asked_last_, from - 1);
    durable_last_ = std::min(durable_last_, from - 1);
    for (Flight& flight : flights_) {
        flight.last = std::min(flight.last, from - 1);
    }
}

void PersistentState::install(const SnapshotMeta& snapshot) {
    CHECK(!snapshot_);
    CHECK(snapshot.at.index > hard_.commit);
    log_.reset(snapshot.at, snapshot.membership);
    for (Flight& flight : flights_) {
        flight.last = 0;  // Its entries belong to the discarded log.
    }
    asked_last_ = hard_.commit = snapshot.at.index;
    durable_last_ = std::min(durable_last_, snapshot.at.index);
    commit_dirty_ = true;
    snapshot_ = snapshot;
    snapshot_asked_ = false;
}

void PersistentState::commit_to(std::uint64_t index) {
    if (index <= hard_.commit) {
        return;
    }
    CHECK(index <= log_.last_index());
    hard_.commit = index;
    const std::optional<std::uint64_t> change = pending_change();
    if (persists_every_commit_ || (change && *change <= index)) {
        commit_dirty_ = true;
    }
}

bool PersistentState::adopt_membership() {
    const Log::Decided decided = log_.membership_at(hard_.commit);
    if (snapshot_ || decided.index <= membership_index_ || durable_.commit < decided.index) {
        return false;
    }
    membership_ = *decided.membership;
    membership_index_ = decided.index;
    return true;
}

bool PersistentState::cut_to(std::uint64_t index) {
    CHECK(index <= hard_.commit);
    // A restart would begin after the cut, with the membership as of there. So that membership is
    // committed and durable, whatever the hard state on the disk says. It must take effect before
    // its entry goes, or no change would seem pending and the next would start from the old one.
    durable_.commit = std::max(durable_.commit, index);
    const bool is_adopted = adopt_membership();
    log_.cut_to(index);
    return is_adopted;
}

void PersistentState::shrink(std::uint64_t keep_above) {
    log_.shrink(std::min(durable_last_, keep_above), context_.options.cache_bytes_max);
}

// ---- Messages

Message PersistentState::message(MessageKind kind, ReplicaId to) const {
    return {.kind = kind, .from = context_.options.id, .to = to, .term = hard_.term};
}

void PersistentState::send_when_durable(Message m) {
    hold(next_sequence(), std::move(m));
}

void PersistentState::send_when_promised(Message m) {
    hold(promise_dirty_ ? sequence_ + 1 : promise_sequence_, std::move(m));
}

void PersistentState::hold(std::uint64_t sequence, Message m) {
    const bool is_vote =
        m.kind == MessageKind::kVoteAnswer || m.kind == MessageKind::kPreVoteAnswer;
    const bool forgets_to_wait =
        (MUTANT(raft_acks_before_sync) && !is_vote) || (MUTANT(raft_vote_not_persisted) && is_vote);
    const bool is_own = m.to == context_.options.id;
    if (is_own || (sequence > durable_sequence_ && !forgets_to_wait)) {
        if (!is_own && held_.size() >= context_.options.held_messages_max) {
            return;  // Like a lost message: the peer asks again.
        }
        held_.push_back({sequence, std::move(m)});
    } else {
        send_now(std::move(m));
    }
}

std::vector<Message> PersistentState::release() {
    std::vector<Message> ready;
    std::erase_if(held_, [&](Held& held) {
        if (held.sequence > durable_sequence_) {
            return false;
        }
        ready.push_back(std::move(held.message));
        return true;
    });
    return ready;
}

// ---- The storage

bool PersistentState::is_dirty() const {
    return promise_dirty_ || commit_dirty_ || log_.last_index() > asked_last_ ||
           (snapshot_ && !snapshot_asked_);
}

MonoTime PersistentState::next_tick() const {
    return refused_ && is_dirty() ? persist_again_ : MonoTime::max();
}

Persist PersistentState::next_persist() {
    Persist persist;
    persist.sequence = ++sequence_;
    if (promise_dirty_ || commit_dirty_) {
        persist.hard_state = hard_;
        if (MUTANT(raft_vote_not_persisted)) {
            persist.hard_state->vote = kNobody;
        }
        promise_sequence_ = promise_dirty_ ? sequence_ : promise_sequence_;
        promise_dirty_ = commit_dirty_ = false;
    }
    if (snapshot_ && !snapshot_asked_) {
        persist.snapshot = snapshot_;
        snapshot_asked_ = true;
    }
    if (asked_last_ < log_.last_index()) {
        persist.entries = log_.read(asked_last_ + 1, log_.last_index(), kPersistBytesMax);
        CHECK(!persist.entries.empty());
        asked_last_ = persist.entries.back().index;
    }
    const Position last = persist.entries.empty() ? Position{} : persist.entries.back().position();
    flights_.push_back({persist.sequence, last, last.index, persist.hard_state, persist.snapshot});
    return persist;
}

bool PersistentState::ask_for_persist() {
    if (refused_ && context_.now < persist_again_) {
        return false;
    }
    const std::uint64_t before = sequence_;
    while (is_dirty() && has_room()) {
        context_.effects.persist.push_back(next_persist());
    }
    // If the new state took several Persists, the messages that need it wait for the last one.
    for (Held& held : held_) {
        if (held.sequence > before) {
            held.sequence = next_sequence();
        }
    }
    return true;
}

void PersistentState::landed(Flight& flight) {
    if (flight.hard_state) {
        const std::uint64_t commit = std::max(durable_.commit, flight.hard_state->commit);
        durable_ = *flight.hard_state;
        durable_.commit = commit;
    }
    if (flight.snapshot && snapshot_ == flight.snapshot) {
        durable_last_ = std::max(durable_last_, snapshot_->at.index);
        membership_ = snapshot_->membership;
        membership_index_ = snapshot_->at.index;
        snapshot_.reset();
    }
    if (MUTANT(raft_durable_by_index_only)) {
        flight.last = std::min(flight.said.index, log_.last_index());
    }
    durable_last_ = std::max(durable_last_, flight.last);
}

bool PersistentState::take(const Persisted& answer) {
    const auto found = std::ranges::find(flights_, answer.sequence, &Flight::sequence);
    if (found == flights_.end() || found->said != answer.last) {
        return false;  // Stale: already answered, or refused and requested again.
    }
    while (!flights_.empty() && flights_.front().sequence <= answer.sequence) {
        landed(flights_.front());
        flights_.pop_front();
    }
    durable_sequence_ = answer.sequence;
    refused_ = false;
    return true;
}

// Nothing was written. The state stays in memory, and is handed to the storage again after a pause.
bool PersistentState::take(const PersistRefused& answer) {
    const auto first = std::ranges::find(flights_, answer.sequence, &Flight::sequence);
    if (first == flights_.end()) {
        return false;
    }
    flights_.erase(first, flights_.end());
    asked_last_ = durable_last_;
    for (const Flight& flight : flights_) {
        asked_last_ = std::max(asked_last_, flight.last);
    }
    asked_last_ = std::max(asked_last_, log_.cut().index);
    promise_dirty_ = commit_dirty_ = true;
    snapshot_asked_ = std::ranges::any_of(flights_, [this](const Flight& flight) {
        return flight.snapshot.has_value() && flight.snapshot == snapshot_;
    });
    for (Held& held : held_) {
        if (held.sequence >= answer.sequence) {
            held.sequence = sequence_ + 1;
        }
    }
    refused_ = true;
    persist_again_ = context_.now + context_.options.timeouts.heartbeat;
    return true;
}

}  // namespace distkv::raft
