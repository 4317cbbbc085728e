#include "directory/duty.h"

#include "directory/branch.h"

namespace distkv::directory {
namespace {

std::optional<Task> task_of(const Keyspace& keyspace, const Branch& branch, ReplicaId id,
                            const Replica& replica) {
    if (may_destroy(keyspace, branch, replica)) {
        CHECK(!replica.is_wanted(), "its group still counts on it");
        return replica.destroyed ? std::nullopt : std::optional(Task::kDestroy);
    }
    // A founder may be created late, and then catches up from the others. They count on it as long
    // as it is a member, even if it is to be removed.
    const bool founds = std::ranges::binary_search(branch.initial, id);
    // The others have joined a sole founder, so it has existed. Founded again, it would lead alone.
    const bool has_existed =
        branch.initial.size() == 1 && std::ranges::any_of(branch.replicas, [id](const auto& at) {
            return at.first != id && at.second.role != Role::kNone;
        });
    if (founds && !has_existed && !replica.lost && replica.role != Role::kNone) {
        CHECK(!replica.destroyed, "created again, it would have forgotten its votes");
        return Task::kFound;
    }
    if (!replica.is_wanted()) {
        return std::nullopt;
    }
    CHECK(!replica.lost && !replica.destroyed, "such a replica is never wanted again");
    // Other replicas become voters only after they have caught up, so a voter must have existed.
    if (founds || replica.votes()) {
        return Task::kKeep;
    }
    const bool waits = std::ranges::any_of(branch.replicas, [&](const auto& at) {
        return at.first != id && at.second.node == replica.node && !at.second.destroyed;
    });
    return waits ? std::nullopt : std::optional(Task::kJoin);
}

}  // namespace

std::vector<Duty> duties_of(const State& state, NodeId node) {
    std::vector<Duty> duties;
    for (const GroupId group : state.branches_on(node)) {
        const Branch& branch = *state.find(group);
        const Keyspace& keyspace = *state.find(branch.keyspace);
        for (const auto& [id, replica] : branch.replicas) {
            if (replica.node != node) {
                continue;
            }
            if (const auto task = task_of(keyspace, branch, id, replica)) {
                duties.push_back({group, id, *task});
            }
        }
    }
    return duties;
}

bool may_destroy(const State& state, GroupId group, ReplicaId replica) {
    const Cluster& cluster = state.cluster();
    if (replica == raft::kNobody || replica >= cluster.next_replica || group <= kDirectoryGroup ||
        group >= cluster.next_group) {
        return false;
    }
    const Branch* branch = state.find(group);
    if (branch == nullptr) {
        return true;
    }
    const auto found = branch->replicas.find(replica);
    return found == branch->replicas.end() ||
           may_destroy(*state.find(branch->keyspace), *branch, found->second);
}

}  // namespace distkv::directory
