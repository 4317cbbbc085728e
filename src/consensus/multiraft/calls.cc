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

// ---- Proposals and reads that wait

void PendingProposals::add(raft::Position at, CallNumber call) {
    // Nearly always at the end: only a leader that was deposed and re-elected may write lower.
    const auto place = std::ranges::upper_bound(waiting_, at.index, {},
                                                [](const Waiting& w) { return w.at.index; });
    waiting_.insert(place, {at, call});
}

void PendingProposals::applied(raft::Position at, std::vector<Settled>& settled) {
    while (!waiting_.empty() && waiting_.front().at.index <= at.index) {
        const Waiting first = waiting_.front();
        waiting_.pop_front();
        if (first.at == at) {
            settled.push_back({first.call, at});
            continue;
        }
        // The other entry is usually of a later term. But a later leader whose log never held our
        // entry may commit one of an earlier term here.
        settled.push_back(
            {first.call, fail(Errc::kRetry, "another leader has replaced this entry")});
    }
    // Proposals of earlier terms at later indices have failed too: no log can hold both them and
    // the entry committed here.
    if (!waiting_.empty() && waiting_.front().at.term < at.term) {
        std::erase_if(waiting_, [&](const Waiting& waiting) {
            if (waiting.at.term >= at.term) {
                return false;
            }
            settled.push_back(
                {waiting.call, fail(Errc::kRetry, "another leader has replaced this log")});
            return true;
        });
    }
}

void PendingProposals::skipped(raft::Position at, std::vector<Settled>& settled) {
    std::erase_if(waiting_, [&](const Waiting& waiting) {
        if (waiting.at.index > at.index && waiting.at.term >= at.term) {
            return false;
        }
        // At the snapshot's last index, the term tells whether the proposal succeeded.
        if (waiting.at == at) {
            settled.push_back({waiting.call, at});
        } else if (waiting.at.index >= at.index) {
            settled.push_back(
                {waiting.call, fail(Errc::kRetry, "another leader has replaced this log")});
        } else {
            settled.push_back(
                {waiting.call, fail(Errc::kUnknown, "a snapshot has replaced this entry")});
        }
        return true;
    });
}

void PendingProposals::abandon(const std::string& why, std::vector<Settled>& settled) {
    for (const Waiting& waiting : waiting_) {
        settled.push_back({waiting.call, fail(Errc::kUnknown, why)});
    }
    waiting_.clear();
}

std::vector<CallNumber> PendingReads::applied(std::uint64_t index) {
    std::vector<CallNumber> ready;
    while (!waiting_.empty() && waiting_.begin()->first <= index) {
        ready.push_back(waiting_.begin()->second);
        waiting_.erase(waiting_.begin());
    }
    return ready;
}

std::vector<CallNumber> PendingReads::abandon() {
    return applied(UINT64_MAX);
}

void PendingReads::remove(std::uint64_t index, CallNumber call) {
    const auto [begin, end] = waiting_.equal_range(index);
    const auto found = std::ranges::find(std::ranges::subrange(begin, end), call,
                                         [](const auto& waiting) { return waiting.second; });
    if (found != end) {
        waiting_.erase(found);
    }
}

}  // namespace distkv::multiraft
