#include "control/reconcile/better_leader.h"

namespace distkv::control {
namespace {

template <class May>
raft::ReplicaId nearest(const std::vector<Voter>& voters, May may) {
    const Voter* found = nullptr;
    for (const Voter& voter : voters) {
        if (voter.can && may(voter) && (found == nullptr || voter.away < found->away)) {
            found = &voter;
        }
    }
    return found == nullptr ? raft::kNobody : found->id;
}

}  // namespace

raft::ReplicaId better_leader(const Leadership& now) {
    const auto stays = [](const Voter& voter) { return voter.stays; };
    const raft::ReplicaId preferred = nearest(now.others, [&now](const Voter& voter) {
        return voter.stays && voter.id == now.preferred;
    });
    if (preferred != raft::kNobody) {
        return preferred;
    }
    const bool may_lead = now.clock_is_right && !now.damaged;
    if (may_lead && (now.stays || now.awaits_successor)) {
        return raft::kNobody;
    }
    const raft::ReplicaId next = nearest(now.others, stays);
    if (next != raft::kNobody || !now.damaged) {
        return next;
    }
    // The leader is damaged. Even a voter that is leaving can send snapshots to the next ones.
    return nearest(now.others, [](const Voter&) { return true; });
}

}  // namespace distkv::control
