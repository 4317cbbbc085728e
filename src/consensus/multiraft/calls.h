// The callers that wait for one replica. Each is answered once, at the latest by abandon(). A
// caller that has gone meanwhile is skipped.
#pragma once

#include "multiraft/group_view.h"
#include "multiraft/host.h"
#include "raft/entry.h"

namespace distkv::multiraft {

// The calls that wait for entries to be applied. Pure.
//
// A proposal is settled in one of three ways. It succeeds if its own entry is applied. It fails if
// another entry is applied at its index, or one of a later term before it, because then no log can
// hold it any more. Its outcome is unknown if a snapshot skips its index.

// The number of a world::PendingCalls::Call.
using CallNumber = std::uint64_t;

struct Settled {
    CallNumber call = 0;
    Result<raft::Position> outcome;
};

class PendingProposals {
public:
    void add(raft::Position at, CallNumber call);

    // The entry at `at` has been applied. `at` rises from call to call.
    void applied(raft::Position at, std::vector<Settled>& settled);

    // A snapshot that holds everything up to `at` has replaced the log.
    void skipped(raft::Position at, std::vector<Settled>& settled);

    // Settles all proposals with kUnknown.
    void abandon(const std::string& why, std::vector<Settled>& settled);

    [[nodiscard]] std::size_t size() const { return waiting_.size(); }

private:
    struct Waiting {
        raft::Position at;
        CallNumber call = 0;
    };
    std::deque<Waiting> waiting_;  // By index.
};

// Reads that may be answered once everything up to an index has been applied.
class PendingReads {
public:
    void add(std::uint64_t index, CallNumber call) { waiting_.emplace(index, call); }
    std::vector<CallNumber> applied(std::uint64_t index);
    std::vector<CallNumber> abandon();
    void remove(std::uint64_t index, CallNumber call);

private:
    std::multimap<std::uint64_t, CallNumber> waiting_;
};

std::unexpected<Error> not_here(GroupId group);

class Calls {
public:
    Calls(world::PendingCalls& replies, const GroupView& group)
        : replies_(replies), group_(group) {}

    // These wait for the core's answer to their ticket.
    void add_change(CallNumber call) { changes_.push_back(call); }
    void add_transfer(CallNumber call) { transfers_.push_back(call); }
    void add_read(CallNumber call) { reads_in_core_.insert(call); }
    // These wait for an entry's fate, for an index to be applied, and for a ceiling.
    void add_proposal(raft::Position at, CallNumber call) { proposals_.add(at, call); }
    void add_read_at(std::uint64_t index, CallNumber call) { reads_.add(index, call); }
    void remove_read_at(std::uint64_t index, CallNumber call) { reads_.remove(index, call); }
    void add_ceiling(Hlc stamp, CallNumber call) { ceilings_.emplace(stamp, call); }

    void take(const raft::Proposed& proposed);
    void take(const raft::ReadReady& read);
    void after_apply(std::span<const raft::Entry> entries);
    void after_load();
    void after_pass();
    // Fails all calls, because the replica is going away.
    void abandon(const std::string& why);

private:
    void answer(CallNumber call, Result<raft::Position> outcome);
    void answer(std::vector<Settled> proposals);
    void answer_reads();

    world::PendingCalls& replies_;
    const GroupView& group_;
    std::vector<CallNumber> changes_;
    std::vector<CallNumber> transfers_;
    std::set<CallNumber> reads_in_core_;
    PendingProposals proposals_;
    PendingReads reads_;
    std::multimap<Hlc, CallNumber> ceilings_;
};

}  // namespace distkv::multiraft
