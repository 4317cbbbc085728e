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
    if (now.damaged) {
        // Even a voter that is leaving can send snapshots to the next ones. The nearest may be
        // damaged too, and would hand the lead back for ever, so chance decides.
        std::vector<Voter> able = now.others;
        std::erase_if(able, [](const Voter& voter) { return !voter.can; });
        return able.empty() ? raft::kNobody : able[now.lot % able.size()].id;
    }
    if (now.clock_is_right && (now.stays || now.awaits_successor)) {
        return raft::kNobody;
    }
    return nearest(now.others, stays);
}

}  // namespace distkv::control
