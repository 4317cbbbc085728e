#include "control/reconcile/cluster_view.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "directory/branch.h"
#include "directory/global.h"
#include "directory/spread.h"
#include "directory/weight.h"
#include "placement/planner.h"

namespace distkv::control {

using base::GroupId;
using base::NodeId;

ClusterView::ClusterView(const directory::State& state, const Probes& probes,
                         directory::RegionId region)
    : state_(state), region_(region) {
    add_members();
    add_keyspaces(probes);
}

// Leaves out joining nodes, which get nothing, and removed ones, whose replicas count as gone.
void ClusterView::add_members() {
    for (const auto& [node, member] : state_.contents().members) {
        const bool drains = member.state == directory::MemberState::kDraining;
        const bool is_here = region_ == directory::RegionId{} || member.region == region_;
        if (!is_here || directory::holds_no_data(member) ||
            (!drains && member.state != directory::MemberState::kActive)) {
            continue;
        }
        cluster_.members.push_back({.id = node,
                                    .rack = member.info.rack,
                                    .weight = static_cast<std::uint32_t>(member.info.weight),
                                    .state = drains ? placement::MemberState::kDraining
                                                    : placement::MemberState::kActive});
    }
}

void ClusterView::add_keyspaces(const Probes& probes) {
    for (const auto& [id, keyspace] : state_.contents().keyspaces) {
        if (keyspace.state != directory::KeyspaceState::kActive ||
            keyspace.regions.empty() != (region_ == directory::RegionId{}) ||
            (keyspace.regions.empty() && keyspace.is_global())) {
            continue;
        }
        placement::Keyspace seen{
            .id = id, .replicas_wanted = keyspace.replication_factor, .partitions = {}};
        for (const GroupId group : state_.branches_in(id, region_)) {
            const directory::Branch& branch = *state_.find(group);
            placement::Partition part{.id = {seen.partitions.size()},
                                      .replicas = {},
                                      .leaving = {},
                                      .leader = {},
                                      .load = {}};
            for (const auto& [replica_id, replica] : branch.replicas) {
                (replica.is_wanted() ? part.replicas : part.leaving).push_back(replica.node);
            }
            // Plan by the usual leader. Otherwise each death and each return would change it.
            const NodeId leader = usual_leader_of(branch).value_or(probes.leader_of(group));
            if (std::ranges::find(part.replicas, leader) != part.replicas.end()) {
                part.leader = leader;
            }
            if (const auto rate = probes.requests_per_s(group)) {
                part.load = placement::Load{.requests_per_s = *rate};
            }
            seen.partitions.push_back(std::move(part));
        }
        cluster_.keyspaces.push_back(std::move(seen));
    }
}

std::optional<NodeId> ClusterView::usual_leader_of(const directory::Branch& branch) {
    const auto preferred = branch.replicas.find(branch.preferred_leader);
    return preferred != branch.replicas.end() && preferred->second.is_wanted()
               ? std::optional(preferred->second.node)
               : std::nullopt;
}

GroupId ClusterView::group_of(const placement::PartitionName& name) const {
    const std::vector<GroupId> groups = state_.branches_in(name.keyspace, region_);
    CHECK(name.partition.value < groups.size());
    return groups[name.partition.value];
}

std::map<NodeId, std::size_t> moves_by_node(const directory::State& state) {
    std::map<NodeId, std::size_t> moves;
    for (const auto& [group, branch] : state.contents().branches) {
        for (const auto& [id, replica] : branch.replicas) {
            const bool rests = replica.is_wanted() && replica.role == directory::Role::kVoter;
            moves[replica.node] += rests && !branch.is_twin() ? 0 : 1;
        }
    }
    return moves;
}

bool may_change(const directory::State& state, const directory::Branch& branch) {
    // If a joining replica has died, the leaving one waits for another, so allow that move.
    const bool is_short = !directory::is_adding(branch) &&
                          directory::wanted_voters(branch) < state.replicas_wanted(branch);
    return (!directory::is_changing(branch) || is_short) && !directory::has_lost_majority(branch);
}

bool ClusterView::may_place(GroupId group, const placement::Move& move) const {
    const directory::Branch& branch = *state_.find(group);
    return !(move.to && directory::holds_any(branch, *move.to)) && may_change(state_, branch) &&
           !directory::must_span(state_, branch) && !directory::has_outliers(state_, branch);
}

directory::Place ClusterView::place(GroupId group, const placement::Move& move) const {
    CHECK(may_place(group, move));
    const directory::Branch& branch = *state_.find(group);
    return {.group = group,
            .expected_change = branch.change,
            .add = move.to.value_or(directory::kNoNode),
            .remove = move.from ? directory::wanted_on(branch, *move.from) : raft::kNobody};
}

std::optional<directory::PreferLeader> ClusterView::prefer(
    GroupId group, const placement::Transfer& transfer) const {
    const directory::Branch& branch = *state_.find(group);
    const raft::ReplicaId replica = directory::wanted_on(branch, transfer.to);
    if (directory::is_changing(branch) || replica == raft::kNobody ||
        directory::must_span(state_, branch) || branch.preferred_leader == replica) {
        return std::nullopt;
    }
    return directory::PreferLeader{.group = group, .replica = replica};
}

std::vector<placement::Move> ClusterView::moves() const {
    std::vector<placement::Move> all = placement::plan(cluster_);
    std::erase_if(all, [this](const placement::Move& move) {
        return directory::stays_single(state_, *state_.find(group_of(move.partition)));
    });
    return all;
}

void keep_one_member(placement::Cluster& region, const Probes& probes) {
    const auto oldest = std::ranges::find_if(region.members, [&](const placement::Member& one) {
        return one.state == placement::MemberState::kActive && probes.is_up(one.id);
    });
    if (oldest != region.members.end()) {
        region.members = {*oldest};
    }
}

}  // namespace distkv::control
