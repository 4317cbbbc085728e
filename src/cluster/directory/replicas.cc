// How replicas come and go, whatever the reason.
#include <bit>

#include "directory/branch.h"
#include "directory/splits/splits.h"
#include "directory/state.h"

namespace distkv::directory {
namespace {

// Used only by a planted bug, to compute the next id.
ReplicaId above_all_in_use(const Contents& contents) {
    ReplicaId highest;
    for (const auto& [node, member] : contents.members) {
        highest = std::max(highest, member.directory_replica);
    }
    for (const auto& [group, branch] : contents.branches) {
        if (!branch.replicas.empty()) {
            highest = std::max(highest, branch.replicas.rbegin()->first);
        }
    }
    return ReplicaId{highest.value + 1};
}

// A partition's number changes when another one splits, so that cannot choose the reactor of a
// half. Its first slot with the bits reversed stays the same, and counts the halves in the order in
// which they are made: 8192 gives 1, then 4096 and 12288 give 2 and 3.
std::uint64_t turn_of_half(SlotId first) {
    std::uint64_t turn = 0;
    for (std::uint64_t bit = 1; bit < model::kSlots; bit *= 2) {
        turn = (turn * 2) + ((first.value & bit) != 0 ? 1 : 0);
    }
    return turn;
}

}  // namespace

ReplicaId State::take_replica() {
    ReplicaId& next = contents_.cluster.next_replica;
    if (MUTANT(directory_reuses_replica_ids)) {
        next = above_all_in_use(contents_);
    }
    return ReplicaId{next.value++};
}

ReplicaId State::add_replica(GroupId group, Branch& branch, NodeId node) {
    const ReplicaId id = take_replica();
    CHECK(!branch.replicas.contains(id) || MUTANT(directory_reuses_replica_ids));
    CHECK(branch.replicas.size() < kReplicasMax);
    // So the reactors of equal nodes talk in pairs, and small keyspaces do not crowd the first.
    const auto [from, until] = branch.slots;
    const std::uint64_t place = branch.is_twin()    ? turn_of_half(upper_half(branch.slots).from)
                                : branch.splits > 0 ? turn_of_half(from)
                                                    : from.value / (until.value - from.value);
    const std::uint64_t turn = branch.keyspace.value - 1 + place;
    branch.replicas[id] = {
        .node = node, .since = branch.change, .reactor = {turn % find(node)->info.reactors}};
    by_node_[node].insert(group);
    return id;
}

// A node creates its next replica of a group only after it has destroyed the last.
std::optional<base::ReactorId> State::reactor_of(GroupId group, NodeId node) const {
    if (const Branch* const branch = find(group)) {
        for (const auto& [id, replica] : branch->replicas) {
            if (replica.node == node && !replica.destroyed) {
                return replica.reactor;
            }
        }
    }
    return std::nullopt;
}

ReplicaId State::keep_or_add_replica(GroupId group, Branch& branch, NodeId node) {
    const ReplicaId id = may_stay_on(cluster(), branch, node);
    if (id == raft::kNobody) {
        return add_replica(group, branch, node);
    }
    Replica& staying = branch.replicas.at(id);
    staying.wanted = Wanted::kVoter;
    staying.since = branch.change;
    return id;
}

void State::set_gone(Branch& branch, ReplicaId id) {
    Replica& replica = branch.replicas.at(id);
    CHECK(replica.since <= branch.change);
    replica.wanted = Wanted::kGone;
    replica.since = branch.change;
    if (branch.preferred_leader == id) {
        branch.preferred_leader = raft::kNobody;
    }
}

bool State::is_dropping(const Branch& branch) const {
    return contents_.keyspaces.at(branch.keyspace).state == KeyspaceState::kDropping;
}

// Erases what is finished: replicas, then the partition, then the keyspace.
void State::settle(GroupId group) {
    const auto found = contents_.branches.find(group);
    CHECK(found != contents_.branches.end());
    Branch& branch = found->second;
    const bool dropping = is_dropping(branch);
    std::set<NodeId> left;
    std::erase_if(branch.replicas, [&](const auto& at) {
        const Replica& replica = at.second;
        const bool ends = replica.destroyed && (dropping || replica.role == Role::kNone);
        if (ends) {
            left.insert(replica.node);
        }
        return ends;
    });
    for (const NodeId node : left) {
        if (!holds_any(branch, node)) {
            by_node_[node].erase(group);
        }
    }
    if (!branch.replicas.empty()) {
        return;
    }
    const KeyspaceId keyspace = branch.keyspace;
    forget(group, branch);
    contents_.branches.erase(found);
    const auto branches = by_region_.lower_bound({keyspace, RegionId{}});
    if (!by_slot_.contains(keyspace) &&
        (branches == by_region_.end() || branches->first.first != keyspace)) {
        contents_.keyspaces.erase(keyspace);
    }
}

void State::index() {
    for (const auto& [group, branch] : contents_.branches) {
        index(group, branch);
        for (const auto& [id, replica] : branch.replicas) {
            by_node_[replica.node].insert(group);
        }
    }
}

void State::index(GroupId group, const Branch& branch) {
    const auto put = [entry = std::pair(branch.slots.from, group)](BySlot& groups) {
        if (!std::ranges::binary_search(groups, entry)) {
            groups.insert(std::ranges::lower_bound(groups, entry), entry);
        }
    };
    if (branch.is_twin()) {
        twins_[branch.follows].insert(group);
        return;
    }
    if (branch.is_home()) {
        put(by_slot_[branch.keyspace]);
    } else if (branch.is_follower()) {
        followers_[branch.follows].insert(group);
    }
    if (branch.region != RegionId{}) {
        put(by_region_[{branch.keyspace, branch.region}]);
    }
}

void State::forget(GroupId group, const Branch& branch) {
    const auto erase = [entry = std::pair(branch.slots.from, group)](auto& index, const auto& key) {
        const auto found = index.find(key);
        if (found != index.end() && (std::erase(found->second, entry), found->second.empty())) {
            index.erase(found);
        }
    };
    if (branch.is_twin()) {
        if (twins_[branch.follows].erase(group); twins_[branch.follows].empty()) {
            twins_.erase(branch.follows);
        }
    } else if (branch.is_home()) {
        erase(by_slot_, branch.keyspace);
    } else if (const auto followed = followers_.find(branch.follows);
               followed != followers_.end()) {
        followed->second.erase(group);
    }
    followers_.erase(group);
    erase(by_region_, std::pair(branch.keyspace, branch.region));
}

}  // namespace distkv::directory
