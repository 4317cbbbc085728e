// Transfers the leadership to another voter (3.10 of the thesis). That happens on request, when a
// voter with a higher priority is ready, and when the leader has been removed from the group.
//
// The leader takes no more proposals, brings the target up to date, and tells it to campaign at
// once. The election is an ordinary one, so it cannot lose an entry. But leases do not hold back
// votes for the target, and the message may be in flight for any time. So from its sending until
// the term ends, this leader serves no reads from its lease.
#pragma once

#include "raft/replication.h"

namespace distkv::raft {

class Handover {
public:
    Handover(Context& context, PersistentState& state, Replication& replication)
        : context_(context), state_(state), replication_(replication) {}

    [[nodiscard]] bool is_under_way() const { return target_ != kNobody; }
    [[nodiscard]] ReplicaId target() const { return target_; }

    Result<Position> begin(ReplicaId to);
    // Tells the target to campaign, if it has all entries by now.
    void advance();
    void cancel() { target_ = kNobody; }
    // Ends a transfer that takes too long, and begins one to a better leader. Returns false if a
    // failed transfer has cost the leader its lease.
    [[nodiscard]] bool check();
    // The leader's removal is in effect. The most up-to-date voter shall take over at once.
    void leave();

    // Returns an up-to-date voter with a higher priority than the leader's, or kNobody.
    [[nodiscard]] ReplicaId better_leader() const;

private:
    void tell(ReplicaId successor);

    Context& context_;
    PersistentState& state_;
    Replication& replication_;
    ReplicaId target_;
    MonoTime gives_up_{};
};

}  // namespace distkv::raft
