// How replicas come and go, whatever the reason.
#include <algorithm>

#include "base/check.h"
#include "base/mutant.h"
#include "directory/partition.h"
#include "directory/state.h"

namespace distkv::directory {
namespace {

// Used only by a planted bug, to compute the next id.
ReplicaId above_all_in_use(const Contents& contents) {
    ReplicaId highest;
    for (const auto& [node, member] : contents.members) {
        highest = std::max(highest, member.directory_replica);
    }
    for (const auto& [group, partition] : contents.partitions) {
        if (!partition.replicas.empty()) {
            highest = std::max(highest, partition.replicas.rbegin()->first);
        }
    }
    return ReplicaId{highest.value + 1};
}

}  // namespace

ReplicaId State::take_replica() {
    ReplicaId& next = contents_.cluster.next_replica;
    if (MUTANT(directory_reuses_replica_ids)) {
        next = above_all_in_use(contents_);
    }
    return ReplicaId{next.value++};
}

ReplicaId State::add_replica(GroupId group, Partition& partition, NodeId node) {
    const ReplicaId id = take_replica();
    CHECK(!partition.replicas.contains(id));
    CHECK(partition.replicas.size() < kReplicasMax);
    partition.replicas[id] = {.node = node, .since = partition.change};
    by_node_[node].insert(group);
    return id;
}

void State::set_gone(Partition& partition, ReplicaId id) {
    Replica& replica = partition.replicas.at(id);
    CHECK(replica.since <= partition.change);
    replica.wanted = Wanted::kGone;
    replica.since = partition.change;
    if (partition.preferred_leader == id) {
        partition.preferred_leader = raft::kNobody;
    }
}

bool State::is_dropping(const Partition& partition) const {
    return contents_.keyspaces.at(partition.keyspace).state == KeyspaceState::kDropping;
}

// Erases what is finished: replicas, then the partition, then the keyspace.
void State::settle(GroupId group) {
    const auto found = contents_.partitions.find(group);
    CHECK(found != contents_.partitions.end());
    Partition& partition = found->second;
    const bool dropping = is_dropping(partition);
    std::set<NodeId> left;
    std::erase_if(partition.replicas, [&](const auto& at) {
        const Replica& replica = at.second;
        const bool ends = replica.destroyed && (dropping || replica.role == Role::kNone);
        if (ends) {
            left.insert(replica.node);
        }
        return ends;
    });
    for (const NodeId node : left) {
        if (!holds_any(partition, node)) {
            by_node_[node].erase(group);
        }
    }
    if (!partition.replicas.empty()) {
        return;
    }
    const KeyspaceId keyspace = partition.keyspace;
    forget(group, partition);
    contents_.partitions.erase(found);
    const auto branches = by_region_.lower_bound({keyspace, RegionId{}});
    if (!by_slot_.contains(keyspace) &&
        (branches == by_region_.end() || branches->first.first != keyspace)) {
        contents_.keyspaces.erase(keyspace);
    }
}

void State::index() {
    for (const auto& [group, partition] : contents_.partitions) {
        index(group, partition);
        for (const auto& [id, replica] : partition.replicas) {
            by_node_[replica.node].insert(group);
        }
    }
}

void State::index(GroupId group, const Partition& partition) {
    const auto put = [entry = std::pair(partition.slots.from, group)](BySlot& groups) {
        if (!std::ranges::binary_search(groups, entry)) {
            groups.insert(std::ranges::lower_bound(groups, entry), entry);
        }
    };
    if (partition.is_home()) {
        put(by_slot_[partition.keyspace]);
    } else {
        followers_[partition.follows].insert(group);
    }
    if (partition.region != RegionId{}) {
        put(by_region_[{partition.keyspace, partition.region}]);
    }
}

void State::forget(GroupId group, const Partition& partition) {
    const auto erase = [entry = std::pair(partition.slots.from, group)](auto& index,
                                                                        const auto& key) {
        const auto found = index.find(key);
        if (found != index.end() && (std::erase(found->second, entry), found->second.empty())) {
            index.erase(found);
        }
    };
    if (partition.is_home()) {
        erase(by_slot_, partition.keyspace);
    } else if (const auto followed = followers_.find(partition.follows);
               followed != followers_.end()) {
        followed->second.erase(group);
    }
    followers_.erase(group);
    erase(by_region_, std::pair(partition.keyspace, partition.region));
}

}  // namespace distkv::directory
