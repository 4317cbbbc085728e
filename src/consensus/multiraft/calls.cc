#include "multiraft/calls.h"

namespace distkv::multiraft {

Task<Result<raft::Position>> Reply::wait() {
    while (!outcome) {
        co_await changed.wait();
    }
    co_return *outcome;
}

std::unexpected<Error> not_here(GroupId group) {
    return fail(Errc::kNotFound, "group " + to_string(group) + " has no replica here");
}

void Calls::answer(CallNumber call, Result<raft::Position> outcome) {
    if (world::PendingCalls::Call* waiting = replies_.find(call)) {
        Reply& reply = static_cast<Reply&>(*waiting);
        reply.outcome = std::move(outcome);
        reply.then ? reply.then() : reply.changed.wake_all();
    }
}

void Calls::answer(std::vector<Settled> proposals) {
    for (Settled& one : proposals) {
        answer(one.call, std::move(one.outcome));
    }
}

void Calls::answer_reads() {
    for (const CallNumber call : reads_.applied(group_.applied.at.index)) {
        answer(call, group_.applied.at);
    }
}

// Only changes and transfers come here. The core answers other proposals at once.
void Calls::take(const raft::Proposed& proposed) {
    const bool is_change = std::erase(changes_, proposed.ticket) == 1;
    const bool is_transfer = std::erase(transfers_, proposed.ticket) == 1;
    CHECK(is_change != is_transfer);
    if (is_change && proposed.at) {
        proposals_.add(*proposed.at, proposed.ticket);
    } else {
        answer(proposed.ticket, proposed.at);  // No entry, so there is nothing to be applied.
    }
}

void Calls::take(const raft::ReadReady& read) {
    reads_in_core_.erase(read.ticket);
    if (!read.index) {
        answer(read.ticket, std::unexpected(read.index.error()));
    } else if (*read.index <= group_.applied.at.index && !group_.loading) {
        answer(read.ticket, group_.applied.at);
    } else {
        reads_.add(*read.index, read.ticket);
    }
}

void Calls::after_apply(std::span<const raft::Entry> entries) {
    std::vector<Settled> settled;
    for (const raft::Entry& entry : entries) {
        if (proposals_.size() == 0) {
            break;
        }
        proposals_.applied(entry.position(), settled);
    }
    answer(std::move(settled));
    answer_reads();
}

void Calls::after_load() {
    std::vector<Settled> settled;
    proposals_.skipped(group_.applied.at, settled);
    answer(std::move(settled));
    answer_reads();
}

void Calls::after_pass() {
    while (!ceilings_.empty()) {
        const auto [stamp, call] = *ceilings_.begin();
        if (!group_.is_leader()) {
            answer(call, fail(Errc::kRedirect, "the replica does not lead any more"));
        } else if (stamp <= group_.core.ceiling()) {
            answer(call, group_.applied.at);
        } else {
            return;
        }
        ceilings_.erase(ceilings_.begin());
    }
}

void Calls::abandon(const std::string& why) {
    std::vector<Settled> settled;
    proposals_.abandon(why, settled);
    answer(std::move(settled));
    const auto fail_all = [&](const auto& calls, Errc code) {
        for (const CallNumber call : calls) {
            answer(call, fail(code, why));
        }
    };
    fail_all(changes_, Errc::kUnknown);
    fail_all(transfers_, Errc::kUnknown);
    fail_all(reads_in_core_, Errc::kRetry);
    for (const auto& [stamp, call] : ceilings_) {
        answer(call, fail(Errc::kRetry, why));
    }
    fail_all(reads_.abandon(), Errc::kRetry);
}

}  // namespace distkv::multiraft
