#include "directory/partition.h"

#include <algorithm>

#include "base/mutant.h"

namespace distkv::directory {
namespace {

bool any_of(const Partition& partition, const std::function<bool(const Replica&)>& is) {
    return std::ranges::any_of(partition.replicas, [&](const auto& at) { return is(at.second); });
}

std::size_t count_of(const Partition& partition, const std::function<bool(const Replica&)>& is) {
    return static_cast<std::size_t>(
        std::ranges::count_if(partition.replicas, [&](const auto& at) { return is(at.second); }));
}

}  // namespace

std::size_t wanted_voters(const Partition& partition) {
    return count_of(partition, &Replica::is_wanted);
}

bool is_adding(const Partition& partition) {
    return any_of(partition,
                  [](const Replica& r) { return r.is_wanted() && r.role != Role::kVoter; });
}

bool is_removing(const Partition& partition) {
    return any_of(partition,
                  [](const Replica& r) { return !r.is_wanted() && r.role != Role::kNone; });
}

bool is_changing(const Partition& partition) {
    return partition.reported_change < partition.change || is_adding(partition) ||
           is_removing(partition);
}

bool has_lost_majority(const Partition& partition) {
    const auto decides = [&](const std::function<bool(const Replica&)>& votes) {
        const std::size_t voters = count_of(partition, votes);
        const std::size_t living =
            count_of(partition, [&](const Replica& r) { return votes(r) && !r.lost; });
        return voters == 0 || living > voters / 2;
    };
    const auto voted = [](const Replica& r) {
        return r.role == Role::kVoter || r.role == Role::kOutgoing;
    };
    const auto votes = [](const Replica& r) {
        return r.role == Role::kVoter || r.role == Role::kIncoming;
    };
    // Learners may have been promoted, and living replicas that are gone may have been removed.
    const auto may_vote = [](const Replica& r) {
        return r.role != Role::kNone && r.role != Role::kOutgoing && (r.is_wanted() || r.lost);
    };
    return !decides(voted) || !decides(votes) ||
           (!decides(may_vote) && !MUTANT(directory_trusts_the_last_report));
}

bool may_destroy(const Keyspace& keyspace, const Partition& partition, const Replica& replica) {
    if (keyspace.state == KeyspaceState::kDropping) {
        return true;
    }
    if (replica.is_wanted()) {
        return false;
    }
    if (replica.lost) {
        return !has_lost_majority(partition);
    }
    return replica.role == Role::kNone && (partition.reported_change >= replica.since ||
                                           MUTANT(directory_destroys_before_the_report));
}

ReplicaId wanted_on(const Partition& partition, NodeId node) {
    for (const auto& [id, replica] : partition.replicas) {
        if (replica.node == node && replica.is_wanted()) {
            return id;
        }
    }
    return raft::kNobody;
}

bool holds_any(const Partition& partition, NodeId node) {
    return any_of(partition, [node](const Replica& r) { return r.node == node; });
}

NodeId node_of(const Partition& partition, ReplicaId replica) {
    const auto found = partition.replicas.find(replica);
    return found == partition.replicas.end() ? NodeId() : found->second.node;
}

std::map<ReplicaId, Role> roles_of(const raft::Membership& membership) {
    std::map<ReplicaId, Role> roles;
    for (const raft::Member& member : membership.learners) {
        roles[member.id] = Role::kLearner;
    }
    for (const raft::Member& member : membership.outgoing) {
        roles[member.id] = Role::kOutgoing;  // Perhaps a learner afterwards; its vote counts now.
    }
    for (const raft::Member& member : membership.voters) {
        const bool both = !membership.is_joint() || roles.contains(member.id);
        roles[member.id] = both ? Role::kVoter : Role::kIncoming;
    }
    return roles;
}

raft::Membership founding_membership(const Partition& partition) {
    raft::Membership membership;
    for (const ReplicaId id : partition.initial) {
        membership.voters.push_back({.id = id});
    }
    return membership;
}

}  // namespace distkv::directory
