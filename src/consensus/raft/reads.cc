#include "raft/reads.h"

namespace distkv::raft {

// ---- On the leader

void Reads::begin(PendingRead read, bool may_use_lease) {
    if (may_use_lease && context_.now < replication_.lease_until()) {
        read.index = state_.hard().commit;
        answer_read(read);
        return;
    }
    if (reads_.size() >= context_.options.reads_max) {
        refuse_read(read, "too many reads wait already");
        return;
    }
    reads_.push_back(read);
}

void Reads::ask_followers() {
    // Until an entry of its term is committed, a new leader's commit index may lag behind what
    // earlier leaders have answered. So the reads wait for that.
    if (reads_.empty() || reads_.back().read_id != 0 || !replication_.has_committed_in_term()) {
        return;
    }
    const std::uint64_t round = replication_.begin_round();
    for (auto read = reads_.rbegin(); read != reads_.rend() && read->read_id == 0; ++read) {
        read->read_id = round;
        read->index = state_.hard().commit;
    }
    confirm();
}

void Reads::confirm() {
    if (reads_.empty()) {
        return;
    }
    const std::uint64_t acked = replication_.confirmed_round();
    while (!reads_.empty() && reads_.front().read_id != 0 && reads_.front().read_id <= acked) {
        answer_read(reads_.front());
        reads_.pop_front();
    }
}

void Reads::answer_read(const PendingRead& read) {
    if (read.from == context_.options.id) {
        context_.effects.reads.push_back({read.ticket, read.index});
        return;
    }
    Message m = state_.message(MessageKind::kReadIndexAnswer, read.from);
    m.context = read.context;
    m.at.index = read.index;
    m.commit = std::min(replication_.match_of(read.from),
                        state_.hard().commit);  // Saves waiting for a heartbeat.
    state_.send_now(std::move(m));
}

void Reads::refuse_read(const PendingRead& read, std::string why) {
    if (read.from == context_.options.id) {
        context_.effects.reads.push_back({read.ticket, fail(Errc::kRetry, std::move(why))});
        return;
    }
    Message m = state_.message(MessageKind::kReadIndexAnswer, read.from);
    m.context = read.context;
    m.rejected = true;
    state_.send_now(std::move(m));
}

void Reads::step_down() {
    for (const PendingRead& read : std::exchange(reads_, {})) {
        refuse_read(read, "the leader stepped down before it could be sure that it led");
    }
}

void Reads::take_request(const Message& m, bool leads) {
    const PendingRead read{.ticket = 0, .from = m.from, .context = m.context};
    if (leads) {
        begin(read, !m.forced);
    } else {
        refuse_read(read, {});
    }
}

// ---- For the owner

void Reads::take(const Read& read, ReplicaId leader) {
    const PendingRead own{.ticket = read.ticket, .from = context_.options.id};
    if (leader == context_.options.id) {
        return begin(own, read.may_use_lease);
    }
    if (leader == kNobody) {
        return refuse_read(own, "no leader is known");
    }
    if (follower_reads_.size() >= context_.options.reads_max) {
        return refuse_read(own, "too many reads wait for the leader already");
    }
    Message m = state_.message(MessageKind::kReadIndex, leader);
    m.context = ++next_context_;
    follower_reads_[m.context] = {read.ticket,
                                  context_.now + context_.options.timeouts.election_min};
    m.forced = !read.may_use_lease;
    state_.send_now(std::move(m));
}

bool Reads::take_answer(const Message& m) {
    const auto found = follower_reads_.find(m.context);
    if (found == follower_reads_.end()) {
        return false;
    }
    if (m.rejected) {
        context_.effects.reads.push_back(
            {found->second.ticket, fail(Errc::kRetry, "the replica that was asked does not lead")});
    } else {
        context_.effects.reads.push_back({found->second.ticket, m.at.index});
    }
    follower_reads_.erase(found);
    return !m.rejected;
}

void Reads::tick() {
    std::erase_if(follower_reads_, [this](const auto& read) {
        if (context_.now < read.second.gives_up) {
            return false;
        }
        context_.effects.reads.push_back(
            {read.second.ticket, fail(Errc::kRetry, "the leader did not answer in time")});
        return true;
    });
}

MonoTime Reads::next_tick() const {
    MonoTime due = MonoTime::max();
    for (const auto& [context, read] : follower_reads_) {
        due = std::min(due, read.gives_up);
    }
    return due;
}

}  // namespace distkv::raft
