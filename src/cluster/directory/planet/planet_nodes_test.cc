// Simulates the steps of nodes and of group leaders (planet_test.h).

#include "directory/branch.h"
#include "directory/duty.h"
#include "directory/next_change.h"
#include "directory/planet/planet_test.h"

namespace distkv::directory::test {

constexpr std::uint32_t kOften = 500'000;
constexpr std::uint32_t kSometimes = 100'000;
constexpr std::uint32_t kRarely = 500;

// ---- Nodes --------------------------------------------------------------------------------------

void Planet::node_step(NodeId id, Node& node) {
    if (node.dead) {
        return;
    }
    if (options_.faults) {
        fault_step(node);
    }
    node.copy = some_version_from(node.copy);
    if (!node.has_read && rng_.chance(options_.faults ? kSometimes : kOften)) {
        node.copy = history_.newest();
        node.has_read = true;
    }
    for (const GroupId group : node.lost) {
        propose(ReplicaLost{group, node.disk.at(group), id});
    }
    for (const auto& [group, replica] : std::map(node.disk)) {
        if (may_destroy(copy_of(node), group, replica) && rng_.chance(kOften)) {
            destroy(node, {group, replica, Task::kDestroy});
        }
    }
    for (const Duty& duty : duties_of(copy_of(node), id)) {
        fulfil(id, node, duty);
    }
}

void Planet::restart(Node& node) {
    node.copy -= std::min<std::size_t>(node.copy, any(40));
    node.has_read = false;
}

void Planet::fault_step(Node& node) {
    if (rng_.chance(kSometimes / 4)) {  // A restart.
        restart(node);
        for (auto& [group, state] : groups_) {
            if (state.leader && host_of(group, *state.leader) == &node) {
                state.leader.reset();
            }
        }
    }
    if (!node.disk.empty() && rng_.chance(options_.losses_per_million)) {
        // Lose the newest replica, because it is in the middle of a change.
        const auto newest =
            std::ranges::max_element(node.disk, {}, [](const auto& there) { return there.second; });
        node.lost.insert(newest->first);
    }
    if (rng_.chance(kRarely)) {
        node.dead = true;
    }
}

void Planet::fulfil(NodeId id, Node& node, const Duty& duty) {
    const auto there = node.disk.find(duty.group);
    const bool is_there = there != node.disk.end() && there->second == duty.replica;
    switch (duty.task) {
        case Task::kFound:
        case Task::kJoin:
            if (there == node.disk.end() && rng_.chance(kOften) &&
                (node.has_read || !options_.nodes_read_first)) {
                create(id, node, duty);
            }
            break;
        case Task::kKeep:
            // After a restart, a stale copy of the directory may name a replica that is gone.
            if (!is_there && node.has_read) {
                history_.complain("replica " + to_string(duty.replica) + " must be on node " +
                                  to_string(id) + ", and is not");
            }
            break;
        case Task::kDestroy:
            if (rng_.chance(kOften)) {
                if (is_there) {
                    destroy(node, duty);
                }
                propose(ReplicaGone{duty.group, duty.replica, id});
            }
            break;
    }
}

void Planet::create(NodeId id, Node& node, const Duty& duty) {
    if (destroyed_.contains({duty.group, duty.replica})) {
        history_.complain("replica " + to_string(duty.replica) + " is created again on node " +
                          to_string(id));
    }
    node.disk[duty.group] = duty.replica;
    Group& group = groups_[duty.group];
    if (group.now.voters.empty() && duty.task == Task::kFound) {
        group.now = founding_membership(*copy_of(node).find(duty.group));
    }
}

void Planet::destroy(Node& node, const Duty& duty) {
    const Branch* branch = history_.now().find(duty.group);
    const bool dropping = branch == nullptr ||
                          history_.now().find(branch->keyspace)->state == KeyspaceState::kDropping;
    const Group& group = groups_[duty.group];
    if (!dropping && !node.lost.contains(duty.group) &&
        (group.now.is_voter(duty.replica) || group.now.is_learner(duty.replica))) {
        history_.complain("replica " + to_string(duty.replica) +
                          " is destroyed while it is a member of partition " +
                          to_string(duty.group));
    }
    node.disk.erase(duty.group);
    node.lost.erase(duty.group);
    destroyed_.insert({duty.group, duty.replica});
    ++counts_.destroyed;
}

// ---- Groups -------------------------------------------------------------------------------------

Planet::Node* Planet::host_of(GroupId group, ReplicaId replica) {
    for (auto& [id, node] : nodes_) {
        const auto there = node.disk.find(group);
        if (!node.dead && there != node.disk.end() && there->second == replica) {
            return &node;
        }
    }
    return nullptr;
}

bool Planet::is_alive(GroupId group, ReplicaId replica) {
    const Node* host = host_of(group, replica);
    return host != nullptr && !host->lost.contains(group);
}

bool Planet::has_quorum(GroupId id, const raft::Membership& membership) {
    return membership.is_quorum([&](ReplicaId replica) { return is_alive(id, replica); });
}

void Planet::group_step(GroupId id, Group& group) {
    if (group.now.voters.empty() || !has_quorum(id, group.now)) {
        return;
    }
    if (!group.leader || !is_alive(id, *group.leader) || !group.now.is_voter(*group.leader) ||
        rng_.chance(kSometimes)) {
        elect(id, group);
    }
    if (!group.leader) {
        return;
    }
    Node& host = *host_of(id, *group.leader);
    host.copy = some_version_from(host.copy);
    const State& copy = copy_of(host);
    const Branch* branch = copy.find(id);
    if (branch == nullptr) {
        return;
    }
    catch_up(id, group);
    change_members(id, group, copy);
    if (rng_.chance(kOften)) {
        propose(ReportMembers{id, group.index, branch->change, roles_of(group.now)});
    }
}

void Planet::elect(GroupId id, Group& group) {
    const auto& voters = group.now.voters;
    const ReplicaId candidate = voters[any(voters.size())].id;
    if (!is_alive(id, candidate)) {
        group.leader.reset();
        return;
    }
    group.leader = candidate;
    counts_.founded += group.has_acted ? 0 : 1;
    group.has_acted = true;
    Node& host = *host_of(id, candidate);
    if (options_.leaders_read_first) {
        host.copy = history_.newest();
    } else {
        restart(host);  // Its copy of the directory is then as stale as possible.
    }
}

void Planet::catch_up(GroupId id, Group& group) {
    for (const raft::Member& learner : group.now.learners) {
        if (is_alive(id, learner.id) && rng_.chance(kOften)) {
            group.caught_up.insert(learner.id);
        }
    }
}

void Planet::change_members(GroupId id, Group& group, const State& copy) {
    if (group.now.is_joint()) {
        if (rng_.chance(kOften)) {
            group.now.outgoing.clear();
            ++group.index;
        }
        return;
    }
    const auto change = next_change(copy, id, group.now, [&](ReplicaId replica) {
        return group.caught_up.contains(replica) && is_alive(id, replica);
    });
    if (!change || !rng_.chance(kOften)) {
        return;
    }
    const auto next = raft::apply(*change, group.now);
    if (!next) {
        history_.complain("a change that cannot be: " + to_string(next.error()));
        return;
    }
    if (!has_quorum(id, *next)) {
        if (!change->add_voters.empty()) {
            history_.complain("partition " + to_string(id) + " loses its majority by a change");
        }
        return;
    }
    group.now = *next;
    ++group.index;
    for (const raft::Member& voter : change->add_voters) {
        ++counts_.promoted;
        if (!is_alive(id, voter.id)) {
            history_.complain("replica " + to_string(voter.id) +
                              " becomes a voter, and is not there");
        }
    }
}

}  // namespace distkv::directory::test
