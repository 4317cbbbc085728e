#include "directory/branch.h"

#include "model/slot.h"

namespace distkv::directory {
namespace {

bool any_of(const Branch& branch, const std::function<bool(const Replica&)>& is) {
    return std::ranges::any_of(branch.replicas, [&](const auto& at) { return is(at.second); });
}

std::size_t count_of(const Branch& branch, const std::function<bool(const Replica&)>& is) {
    return static_cast<std::size_t>(
        std::ranges::count_if(branch.replicas, [&](const auto& at) { return is(at.second); }));
}

}  // namespace

std::size_t wanted_voters(const Branch& branch) {
    return count_of(branch, &Replica::is_wanted);
}

bool is_adding(const Branch& branch) {
    return any_of(branch, [](const Replica& r) { return r.is_wanted() && r.role != Role::kVoter; });
}

bool is_removing(const Branch& branch) {
    return any_of(branch, [](const Replica& r) { return !r.is_wanted() && r.role != Role::kNone; });
}

bool is_changing(const Branch& branch) {
    return branch.reported_change < branch.change || is_adding(branch) || is_removing(branch);
}

bool has_lost_majority(const Branch& branch) {
    const auto decides = [&](const std::function<bool(const Replica&)>& votes) {
        const std::size_t voters = count_of(branch, votes);
        const std::size_t living =
            count_of(branch, [&](const Replica& r) { return votes(r) && !r.lost; });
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

bool may_destroy(const Keyspace& keyspace, const Branch& branch, const Replica& replica) {
    if (keyspace.state == KeyspaceState::kDropping) {
        return true;
    }
    if (replica.is_wanted()) {
        return false;
    }
    if (replica.lost) {
        return !has_lost_majority(branch);
    }
    return replica.role == Role::kNone && (branch.reported_change >= replica.since ||
                                           MUTANT(directory_destroys_before_the_report));
}

ReplicaId wanted_on(const Branch& branch, NodeId node) {
    for (const auto& [id, replica] : branch.replicas) {
        if (replica.node == node && replica.is_wanted()) {
            return id;
        }
    }
    return raft::kNobody;
}

bool holds_any(const Branch& branch, NodeId node) {
    return any_of(branch, [node](const Replica& r) { return r.node == node; });
}

// No copy of the directory has yet let its node destroy it. The leader may have just removed it
// from the group. Then it joins again as a learner, with all that it has promised.
ReplicaId may_stay_on(const Cluster& cluster, const Branch& branch, NodeId node) {
    for (const auto& [id, replica] : branch.replicas) {
        if (replica.node == node && !replica.is_wanted() && replica.role == Role::kVoter &&
            !replica.lost && !replica.destroyed && cluster.feature_level >= model::kFeatureLevel2) {
            return id;
        }
    }
    return raft::kNobody;
}

bool must_leave_first(const Cluster& cluster, const Branch& branch, NodeId node) {
    return holds_any(branch, node) && may_stay_on(cluster, branch, node) == raft::kNobody;
}

NodeId node_of(const Branch& branch, ReplicaId replica) {
    const auto found = branch.replicas.find(replica);
    return found == branch.replicas.end() ? NodeId() : found->second.node;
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

bool has_roles(const Branch& branch, const std::map<ReplicaId, Role>& roles) {
    return std::ranges::all_of(branch.replicas, [&roles](const auto& at) {
        const auto found = roles.find(at.first);
        return at.second.role == (found == roles.end() ? Role::kNone : found->second);
    });
}

raft::Membership founding_membership(const Branch& branch) {
    raft::Membership membership;
    for (const ReplicaId id : branch.initial) {
        membership.voters.push_back({.id = id});
    }
    return membership;
}

bool has_tag(const Branch& branch, const std::string& tag) {
    const SlotId slot = model::slot_of(tag);
    return branch.slots.from <= slot && slot < branch.slots.until;
}

bool may_be_dropped(const Keyspace& keyspace, const model::Origin& origin) {
    return keyspace.drops.size() == kDropsMax ||
           std::ranges::any_of(keyspace.drops, [&](const Drop& drop) {
               return drop.region == origin.region &&
                      (drop.next_group == GroupId{} || group_of(origin) < drop.next_group);
           });
}

}  // namespace distkv::directory
