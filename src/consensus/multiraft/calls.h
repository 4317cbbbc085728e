// The callers that wait for one replica. Each is answered once, at the latest by abandon(). A
// caller that has gone meanwhile is skipped.
#pragma once

#include "multiraft/group_view.h"
#include "multiraft/pending.h"
#include "multiraft/reply.h"

namespace distkv::multiraft {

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
