#include "control/reconcile/cluster_view.h"

#include "directory/branch.h"
#include "directory/contents.h"
#include "directory/global.h"
#include "directory/spread.h"
#include "placement/planner.h"

namespace distkv::control {

ClusterView::ClusterView(const directory::State& state, const Probes& probes,
                         directory::RegionId region)
    : state_(state), region_(region), sight_(sight_of(state, probes)) {
    add_members();
    add_keyspaces(probes);
}

// Leaves out joining nodes, which get nothing, and removed ones, whose replicas count as gone.
void ClusterView::add_members() {
    for (const auto& [node, member] : state_.contents().members) {
        const bool drains = member.state == directory::MemberState::kDraining;
        const bool is_here = region_ == directory::RegionId{} || member.region == region_;
        if (!is_here || directory::holds_no_data(member) ||
            (!drains && member.state != directory::MemberState::kServing)) {
            continue;
        }
        has_dead_members_ = has_dead_members_ || member.is_dead;
        cluster_.members.push_back({.id = node,
                                    .rack = member.info.rack,
                                    .weight = static_cast<std::uint32_t>(member.info.weight),
                                    .state = drains           ? placement::MemberState::kDraining
                                             : member.is_dead ? placement::MemberState::kGone
                                                              : placement::MemberState::kServing});
    }
}

void ClusterView::add_keyspaces(const Probes& probes) {
    for (const auto& [id, keyspace] : state_.contents().keyspaces) {
        if (keyspace.state != directory::KeyspaceState::kLive ||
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
            if (has_dead_members_) {
                avoid_unfit_nodes(state_, sight_, branch, cluster_.members, part);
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
            moves[replica.node] +=
                (rests && !branch.is_twin()) || state.find(replica.node)->is_dead ? 0 : 1;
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
    const bool repairs = move.from && move.to && move.from == dead_newcomer(state_, branch) &&
                         !directory::has_lost_majority(branch);
    // Placement knows nothing of a silent node until that is declared dead. A replica that leaves
    // without a successor, as when the replication is lowered, may be needed for the majority.
    const bool stops_group = !move.to && !can_do_without(sight_, branch, *move.from);
    return !stops_group && !(move.to && must_leave_first(state_.cluster(), branch, *move.to)) &&
           (repairs || may_change(state_, branch)) && !directory::must_span(state_, branch) &&
           !directory::has_outliers(state_, branch);
}

directory::PlaceReplica ClusterView::place(GroupId group, const placement::Move& move) const {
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

// Placement wants no more replicas than there are living nodes. But a group of three with a dead
// voter is as good as a group of two, and is whole again as soon as the node returns.
bool ClusterView::must_wait(const directory::Branch& branch, const placement::Move& move) const {
    if (move.from && !may_take_from(state_, sight_, branch, *move.from)) {
        return true;
    }
    if (!move.to) {
        return directory::wanted_voters(branch) <= state_.replicas_wanted(branch);
    }
    return must_leave_first(state_.cluster(), branch, *move.to) ||
           !can_take(state_, sight_, branch, *move.to);
}

std::vector<placement::Move> ClusterView::moves() const {
    std::vector<placement::Move> moves;
    std::set<placement::PartitionName> waiting;  // Later moves of a partition wait too.
    for (const placement::Move& move : placement::plan(cluster_)) {
        const directory::Branch& branch = *state_.find(group_of(move.partition));
        const std::optional<NodeId> first = dead_newcomer(state_, branch);
        if (directory::stays_single(state_, branch) || (first && move.from != first)) {
            continue;
        }
        if (has_dead_members_ && must_wait(branch, move)) {
            waiting.insert(move.partition);
        }
        if (!waiting.contains(move.partition)) {
            moves.push_back(move);
        }
    }
    return moves;
}

void avoid_unfit_nodes(const directory::State& state, const Sight& sight,
                       const directory::Branch& branch,
                       const std::vector<placement::Member>& members, placement::Partition& part) {
    const auto is_dead = [&state](NodeId node) { return state.find(node)->is_dead; };
    if (std::ranges::none_of(part.replicas, is_dead)) {
        return;
    }
    for (const placement::Member& member : members) {
        if (!directory::holds_any(branch, member.id) &&
            !can_take(state, sight, branch, member.id)) {
            part.leaving.push_back(member.id);
        }
    }
}

void avoid_silent_nodes(const Sight& sight, const std::vector<placement::Member>& members,
                        placement::Keyspace& keyspace) {
    std::vector<NodeId> silent;
    std::size_t living = 0;
    for (const placement::Member& member : members) {
        if (!sight.is_up(member.id)) {
            silent.push_back(member.id);
        } else if (member.state == placement::MemberState::kServing) {
            ++living;
        }
    }
    for (placement::Partition& part : keyspace.partitions) {
        if (living < keyspace.replicas_wanted && part.replicas.empty()) {
            // A new partition needs all who are up, and only the rest of its replicas are silent.
            const std::size_t needed = std::min(silent.size(), keyspace.replicas_wanted - living);
            part.leaving.insert(part.leaving.end(), silent.begin() + std::ptrdiff_t(needed),
                                silent.end());
        }
        if (living < keyspace.replicas_wanted || part.replicas.size() == keyspace.replicas_wanted) {
            continue;
        }
        const bool has_too_many = part.replicas.size() > keyspace.replicas_wanted;
        for (const NodeId node : silent) {
            if (has_too_many) {
                std::erase(part.replicas, node);
            }
            if (std::ranges::count(part.replicas, node) + std::ranges::count(part.leaving, node) ==
                0) {
                part.leaving.push_back(node);
            }
        }
    }
}

void keep_one_member(placement::Cluster& region, const Probes& probes) {
    const auto oldest = std::ranges::find_if(region.members, [&](const placement::Member& one) {
        return one.state == placement::MemberState::kServing && probes.is_up(one.id);
    });
    if (oldest != region.members.end()) {
        region.members = {*oldest};
    }
}

}  // namespace distkv::control
