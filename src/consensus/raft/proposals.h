// Decides what a leader may append to its log: the owner's entries, up to a bound on the
// uncommitted bytes, and changes of the membership. The caller has checked that the replica leads.
//
// The membership changes one step at a time, so that the majorities of consecutive memberships
// overlap. The next change may be proposed only when the one before is in effect here, and when an
// entry of this term is committed. Without the second condition, two leaders could each commit a
// change that the other does not know of, and their majorities need not meet (Ongaro 2015).
//
// Ceilings are promised by a majority of the membership in effect at the time. Before the
// membership changes, a majority of the present one must have promised them too. Then the next
// leader learns of them, under either membership.
#pragma once

#include "raft/replication.h"

namespace distkv::raft {

class Proposals {
public:
    Proposals(const Context& context, PersistentState& state, Replication& replication)
        : context_(context), state_(state), replication_(replication) {}

    Result<Position> propose(std::vector<Body> bodies);
    [[nodiscard]] bool extend(Position at, ByteView more);
    // The present entries have been handed to the disk and the network, and must not grow any more.
    void seal() { shown_ = state_.log().last_index(); }
    // Makes room for more proposals after the commit index has advanced.
    void forget_committed();
    void step_down();

    Result<Position> change(const Change& change);
    // Proposes the end of a joint membership, if that is wanted and allowed by now.
    void leave_joint();

private:
    const Context& context_;
    PersistentState& state_;
    Replication& replication_;
    std::deque<std::pair<std::uint64_t, std::size_t>> uncommitted_;  // Index and bytes.
    std::size_t uncommitted_bytes_ = 0;
    std::uint64_t shown_ = 0;  // The last index when effects were last taken.
};

}  // namespace distkv::raft
