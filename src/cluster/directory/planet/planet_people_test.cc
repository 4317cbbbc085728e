// The commands of operators and planners: mostly sensible, often too late, sometimes nonsense.

#include "directory/branch.h"
#include "directory/planet/planet_test.h"

namespace distkv::directory::test {

constexpr std::uint32_t kNowAndThen = 100'000;
constexpr std::size_t kEnoughNodes = 9;
constexpr std::size_t kKeyspaces = 4;

// Adds one voter of the directory, or takes one out.
SetDirectoryVoters set_voter(const State& copy, NodeId which, bool votes) {
    SetDirectoryVoters command;
    for (const auto& [node, member] : copy.contents().members) {
        if (node == which ? votes : member.directory_voter) {
            command.nodes.push_back(node);
        }
    }
    return command;
}

// ---- Random ids, most of which exist ------------------------------------------------------------

NodeId Planet::some_node(const State& copy) {
    return NodeId{any(copy.cluster().next_node.value + 1)};
}

GroupId Planet::some_group(const State& copy) {
    const auto& partitions = copy.contents().branches;
    if (partitions.empty() || rng_.chance(kNowAndThen)) {
        return GroupId{any(copy.cluster().next_group.value + 1)};
    }
    return std::next(partitions.begin(), static_cast<std::ptrdiff_t>(any(partitions.size())))
        ->first;
}

ReplicaId Planet::some_replica(const Branch& branch) {
    if (rng_.chance(kNowAndThen)) {
        return ReplicaId{any(history_.now().cluster().next_replica.value + 1)};
    }
    const auto& replicas = branch.replicas;
    return std::next(replicas.begin(), static_cast<std::ptrdiff_t>(any(replicas.size())))->first;
}

std::vector<NodeId> Planet::some_serving_nodes(const State& copy, std::size_t count) {
    std::vector<NodeId> active;
    for (const auto& [node, member] : copy.contents().members) {
        if (member.state == MemberState::kServing) {
            active.push_back(node);
        }
    }
    while (active.size() > std::max<std::size_t>(count, 1)) {
        active.erase(active.begin() + static_cast<std::ptrdiff_t>(any(active.size())));
    }
    return active;
}

// ---- During the run -----------------------------------------------------------------------------

void Planet::people_step() {
    const State copy = *history_.versions()[some_version_from(
        history_.newest() - std::min<std::size_t>(history_.newest(), 8))];
    if (!copy.exists()) {
        return;
    }
    switch (any(8)) {
        case 0:
            return plan_member(copy);
        case 1:
            return plan_keyspace(copy);
        default:
            return plan_replica(copy);
    }
}

void Planet::join_one() {
    ++joined_;
    propose(join_of(joined_));
}

void Planet::plan_member(const State& copy) {
    const NodeId node = some_node(copy);
    const bool small = copy.contents().members.size() < 30;
    switch (any(12)) {
        case 0:
            return small ? join_one() : void();
        case 1:
        case 2:
        case 3:
            return propose(StartServing{node});
        case 4:
            return propose(Drain{node});
        case 5:
        case 6:
            return propose(Undrain{node});
        case 7:
            return propose(Remove{node});
        case 8: {  // The dead only: see Remove.
            const auto known = nodes_.find(node);
            const bool forced = known != nodes_.end() && known->second.dead;
            return propose(Remove{node, forced});
        }
        case 9:
            return propose(set_voter(copy, node, rng_.chance(700'000)));
        case 10:
            return propose(SetFeatureLevel{any(5)});
        default: {
            const Member* member = copy.find(node);
            return propose(UpdateMember{
                .node = node,
                .incarnation = member != nullptr ? member->incarnation : incarnation_of(999),
                .info = info_of(node.value, 2 + any(3)),
                .said = at(said_ - any(20))});
        }
    }
}

void Planet::plan_keyspace(const State& copy) {
    ++said_;
    const KeyspaceId keyspace{any(copy.cluster().next_keyspace.value + 1)};
    const Keyspace* known = copy.find(keyspace);
    switch (any(6)) {
        case 0:
        case 1:
            return propose(DropKeyspace{keyspace});
        case 2:
            return propose(known != nullptr
                               ? set_policy(keyspace, *known, &Policy::replication_factor, any(6))
                               : SetPolicy{keyspace, any(3), {any(6)}});
        case 3:
            return propose(known != nullptr
                               ? set_policy(keyspace, *known, &Policy::history_ms, any(6))
                               : SetPolicy{keyspace, any(3), {1, any(6)}});
        default: {
            if (copy.contents().keyspaces.size() >= kKeyspaces) {
                return;
            }
            CreateKeyspace made{.name = "space" + std::to_string(any(6)),
                                .policy = {.replication_factor = 1 + any(4)},
                                .created = at(said_)};
            for (std::uint64_t left = std::uint64_t{1} << any(3); left > 0; --left) {
                made.placement.push_back(some_serving_nodes(copy, made.policy.replication_factor));
            }
            return propose(made);
        }
    }
}

// Replaces a replica that is itself still joining.
void Planet::exchange(GroupId group, const Branch& branch, NodeId add) {
    for (const auto& [id, replica] : branch.replicas) {
        if (replica.is_wanted() && replica.role != Role::kVoter) {
            return propose(PlaceReplica{group, branch.change, add, id});
        }
    }
}

void Planet::plan_replica(const State& copy) {
    const GroupId group = some_group(copy);
    const Branch* branch = copy.find(group);
    if (branch == nullptr) {
        return propose(PlaceReplica{group, 1, some_node(copy), ReplicaId{any(9)}});
    }
    const auto active = some_serving_nodes(copy, 1);
    const NodeId add = active.empty() ? some_node(copy) : active.front();
    switch (any(12)) {
        case 10:
        case 11:
            return exchange(group, *branch, add);
        case 0:
            return propose(PreferLeader{group, some_replica(*branch)});
        case 1:
            return propose(PlaceReplica{group, branch->change, kNoNode, some_replica(*branch)});
        case 2:
            return propose(ReplicaGone{group, some_replica(*branch), some_node(copy)});
        case 3:
            return propose(
                PlaceReplica{group, any(branch->change + 2), add, some_replica(*branch)});
        case 4:
        case 5:
        case 6:
            return propose(PlaceReplica{group, branch->change, add, raft::kNobody});
        default:
            return propose(PlaceReplica{group, branch->change, add, some_replica(*branch)});
    }
}

// ---- At the end ---------------------------------------------------------------------------------

void Planet::repair() {
    const State now = history_.now();
    std::size_t active = 0;
    for (const auto& [node, member] : now.contents().members) {
        const auto known = nodes_.find(node);
        if (!member.is_removed() && known != nodes_.end() && known->second.dead) {
            propose(Remove{node, true});
        }
        if (member.state == MemberState::kJoining) {
            propose(StartServing{node});
        }
        active += member.state == MemberState::kServing ? 1 : 0;
    }
    if (active > 0 && history_.now().contents().members.size() > 1) {
        const auto nodes = some_serving_nodes(now, 1);
        propose(set_voter(now, nodes.front(), true));
    }
    if (active < kEnoughNodes) {
        join_one();
    }
    for (const auto& [group, branch] : now.contents().branches) {
        repair(group, branch);
    }
}

void Planet::repair(GroupId id, const Branch& branch) {
    const State& now = history_.now();
    if (now.find(id) == nullptr || now.find(branch.keyspace)->state != KeyspaceState::kLive) {
        return;
    }
    const auto known = groups_.find(id);
    const bool stuck = known == groups_.end() || known->second.now.voters.empty() ||
                       !has_quorum(id, known->second.now);
    if (stuck && has_lost_majority(branch)) {
        ++counts_.majorities_lost;
        return propose(DropKeyspace{branch.keyspace});
    }
    const std::uint64_t factor = now.find(branch.keyspace)->replication_factor;
    const std::size_t wanted = wanted_voters(branch);
    ReplicaId surplus;
    for (const auto& [replica, at] : branch.replicas) {
        const Member* member = now.find(at.node);
        const bool leaves = member != nullptr && member->state == MemberState::kDraining;
        if (at.is_wanted() && (leaves || wanted > factor)) {
            surplus = replica;
        }
    }
    NodeId free;
    for (const NodeId node : some_serving_nodes(now, kNodesMax)) {
        if (!holds_any(branch, node)) {
            free = node;
        }
    }
    if (wanted < factor) {
        return propose(PlaceReplica{id, branch.change, free, raft::kNobody});
    }
    if (surplus != raft::kNobody) {
        propose(PlaceReplica{id, branch.change, wanted > factor ? kNoNode : free, surplus});
    }
}

}  // namespace distkv::directory::test
