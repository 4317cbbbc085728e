// The calls that wait for entries to be applied. Pure.
//
// A proposal is settled in one of three ways. It succeeds if its own entry is applied. It fails if
// another entry is applied at its index, or one of a later term before it, because then no log can
// hold it any more. Its outcome is unknown if a snapshot skips its index.
#pragma once

#include "raft/entry.h"

namespace distkv::multiraft {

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

}  // namespace distkv::multiraft
