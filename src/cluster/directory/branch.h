// Facts derived from the replicas of one partition.
#pragma once

#include "directory/contents.h"

namespace distkv::directory {

[[nodiscard]] std::size_t wanted_voters(const Branch& branch);

// Whether a wanted replica is not a voter yet.
[[nodiscard]] bool is_adding(const Branch& branch);

// Whether a gone replica still belongs to the group.
[[nodiscard]] bool is_removing(const Branch& branch);

// Whether the group differs from what is wanted, or its leader has not reported the last change.
[[nodiscard]] bool is_changing(const Branch& branch);

// Whether the replicas that are not lost fall short of a quorum. No decision of the directory can
// help then, because the group cannot agree even to its own change. Its remains are kept for
// operators to inspect; they can drop the keyspace.
//
// A group is never more than one change of voters ahead of its last report (next_change.h). Both
// the reported membership and the possible next one must have a quorum. If only the next one has
// none, this returns true for safety, and the leader, if any, clears it by its next report.
[[nodiscard]] bool has_lost_majority(const Branch& branch);

// Whether its node may destroy the replica for good. A live one waits until the leader, knowing it
// is gone, has reported the group without it. A lost one is kept only while the majority is lost.
[[nodiscard]] bool may_destroy(const Keyspace& keyspace, const Branch& branch,
                               const Replica& replica);

// Find the wanted replica on that node (kNobody: none), or whether it has one in any state.
[[nodiscard]] ReplicaId wanted_on(const Branch& branch, NodeId node);
[[nodiscard]] bool holds_any(const Branch& branch, NodeId node);

// Returns the node's replica if it is leaving, but still votes and has all its data; else kNobody.
// A PlaceReplica or PlaceAll that adds this node then keeps that replica, from feature level 2 on.
// So a move can be taken back if its target dies, and the only node that is left for it is its
// source.
[[nodiscard]] ReplicaId may_stay_on(const Cluster& cluster, const Branch& branch, NodeId node);
// Whether the node has a replica that is in the way of a new one, and cannot be kept in its place.
[[nodiscard]] bool must_leave_first(const Cluster& cluster, const Branch& branch, NodeId node);

// Returns the replica's node; kNoNode if there is no such replica.
[[nodiscard]] NodeId node_of(const Branch& branch, ReplicaId replica);

// Converts a membership to the roles of a report.
[[nodiscard]] std::map<ReplicaId, Role> roles_of(const raft::Membership& membership);
// Whether such a report would change no role.
[[nodiscard]] bool has_roles(const Branch& branch, const std::map<ReplicaId, Role>& roles);

// Returns a group's first membership. It depends on nothing that changes, so all founders agree.
[[nodiscard]] raft::Membership founding_membership(const Branch& branch);

// Whether the keys with this hash tag lie in the branch's partition.
[[nodiscard]] bool has_tag(const Branch& branch, const std::string& tag);

// Each branch of an active keyspace writes as an origin of its own. A region that is added again,
// or rebuilt, has new groups, and so never repeats a dot.
inline model::Origin origin_of(GroupId group, const Branch& branch) {
    return {branch.region, group.value + 1};
}
inline GroupId group_of(const model::Origin& origin) {
    return {origin.incarnation - 1};
}

// Whether that origin may have been dropped or rebuilt while the keyspace was active, and so may
// have writes that no other region knows. That cannot be if it left in another mode.
[[nodiscard]] bool may_be_dropped(const Keyspace& keyspace, const model::Origin& origin);

}  // namespace distkv::directory
