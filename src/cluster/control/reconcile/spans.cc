#include "control/reconcile/spans.h"

#include "control/reconcile/cluster_view.h"
#include "directory/branch.h"
#include "directory/global.h"

namespace distkv::control {

using directory::Branch;
using directory::RegionId;
using directory::State;
using Nodes = std::vector<NodeId>;

namespace {

constexpr std::size_t kSpanStepsMax = 16;  // In one round. The next one sees their results.

// Returns where each group should have its replicas in that region. A new keyspace has no groups.
std::vector<Nodes> plan_within(const State& state, const Probes& probes, RegionId region,
                               const std::vector<GroupId>& groups, placement::Keyspace keyspace) {
    const ClusterView view(state, probes, region);
    placement::Cluster there{view.cluster().members, {}};
    // Dead nodes keep their seats unless the living ones can fill them all.
    using enum placement::MemberState;
    if (std::cmp_less(std::ranges::count(there.members, kServing, &placement::Member::state),
                      keyspace.replicas_wanted)) {
        for (placement::Member& member : there.members) {
            member.state = member.state == kGone ? kServing : member.state;
        }
    }
    for (std::uint64_t i = 0; i < keyspace.partitions.size(); ++i) {
        placement::Partition& part = keyspace.partitions[i];
        part.id = {i};
        if (groups.empty()) {
            continue;
        }
        for (const auto& [id, replica] : state.find(groups[i])->replicas) {
            if (state.find(replica.node)->region == region) {
                (replica.is_wanted() ? part.replicas : part.leaving).push_back(replica.node);
            }
        }
        avoid_unfit_nodes(state, view.sight(), *state.find(groups[i]), there.members, part);
    }
    avoid_silent_nodes(view.sight(), there.members, keyspace);
    std::vector<Nodes> planned;
    for (placement::Partition& part : placement::placed(there, std::move(keyspace)).partitions) {
        planned.push_back(std::move(part.replicas));
    }
    return planned;
}

class SpanSteps {
public:
    SpanSteps(const State& state, const Probes& probes) : state_(state), probes_(probes) {}

    void span(KeyspaceId id, const directory::Keyspace& keyspace) {
        const std::vector<GroupId> homes = state_.branches_in(id);
        const auto is_ready = [this](GroupId home) {
            return directory::can_do_without_branches(state_, home);
        };
        if (!keyspace.regions.empty() && std::ranges::all_of(homes, is_ready)) {
            steps_.emplace_back(directory::SetRegions{id, keyspace.policy_version, {}});
            return;
        }
        const std::vector<Nodes> planned = plan_span(state_, probes_, id, keyspace, homes.size());
        for (std::size_t i = 0; i < planned.size(); ++i) {
            const Branch& home = *state_.find(homes[i]);
            // A group whose new voter is dead, or has been removed, may wait for another.
            if (!directory::is_changing(home) || dead_newcomer(state_, home) ||
                !directory::survives_any_region(state_, directory::wanted_nodes(home))) {
                place(homes[i], planned[i]);
            }
            if (!directory::is_changing(home)) {
                prefer(homes[i], planned[i].front());
            }
        }
    }

    void reach_goal(KeyspaceId id) {
        if (auto step = directory::step_to_goal(state_, id)) {
            steps_.emplace_back(*std::move(step));
        }
    }

    // Brings the voters of a region's branches back into it.
    void gather(KeyspaceId id, const directory::Keyspace& keyspace, RegionId region) {
        const std::vector<GroupId> groups = state_.branches_in(id, region);
        const auto gathers = [this](GroupId group) {
            const Branch& branch = *state_.find(group);
            return directory::has_outliers(state_, branch) &&
                   !directory::must_span(state_, branch) &&
                   !directory::needs_outliers(state_, group) &&
                   (may_change(state_, branch) || dead_newcomer(state_, branch));
        };
        if (std::ranges::none_of(groups, gathers)) {
            return;
        }
        std::vector<Nodes> planned =
            plan_within(state_, probes_, region, groups,
                        {id, keyspace.replication_factor, Partitions(groups.size())});
        for (std::size_t i = 0; i < groups.size(); ++i) {
            const Branch& branch = *state_.find(groups[i]);
            std::erase_if(planned[i], [&](NodeId node) {
                return wanted_on(branch, node) == raft::kNobody &&
                       must_leave_first(state_.cluster(), branch, node);
            });
            if (gathers(groups[i]) && !planned[i].empty()) {
                place(groups[i], planned[i]);
            }
        }
    }

    std::vector<directory::Command> take() && {
        steps_.resize(std::min(steps_.size(), kSpanStepsMax));
        return std::move(steps_);
    }

private:
    using Partitions = std::vector<placement::Partition>;

    void place(GroupId group, const Nodes& nodes) {
        const Branch& branch = *state_.find(group);
        const Nodes wanted = directory::wanted_nodes(branch);
        bool heals = false;
        for (const NodeId node : wanted) {
            if (std::ranges::count(nodes, node) == 0 && is_being_healed(*state_.find(node))) {
                heals = true;
                if (!may_take_from(state_, sight_, branch, node)) {
                    return;
                }
            }
        }
        const auto is_ready = [&](NodeId node) {
            return std::ranges::binary_search(wanted, node) ||
                   (!must_leave_first(state_.cluster(), branch, node) && probes_.is_up(node) &&
                    state_.find(node)->state == directory::MemberState::kServing &&
                    busy_[node] < kMovesPerNodeMax &&
                    (!heals || can_take(state_, sight_, branch, node, busy_[node])));
        };
        if (std::ranges::is_permutation(nodes, wanted) || directory::has_lost_majority(branch) ||
            !std::ranges::all_of(nodes, is_ready)) {
            return;
        }
        for (const NodeId node : nodes) {
            busy_[node] += std::ranges::binary_search(wanted, node) ? 0 : 1;
        }
        steps_.emplace_back(directory::PlaceAll{group, branch.change, nodes});
    }

    void prefer(GroupId group, NodeId leader) {
        const Branch& branch = *state_.find(group);
        const raft::ReplicaId replica = directory::wanted_on(branch, leader);
        if (replica != raft::kNobody && replica != branch.preferred_leader) {
            steps_.emplace_back(directory::PreferLeader{group, replica});
        }
    }

    const State& state_;
    const Probes& probes_;
    const Sight sight_ = sight_of(state_, probes_);
    std::map<NodeId, std::size_t> busy_ = moves_by_node(state_);
    std::vector<directory::Command> steps_;
};

}  // namespace

std::vector<Nodes> plan_span(const State& state, const Probes& probes, KeyspaceId id,
                             const directory::Policy& policy, std::uint64_t partitions) {
    const std::map<RegionId, std::size_t> seats = directory::seats_of(state, policy);
    std::vector<Nodes> all(seats.empty() ? 0 : partitions);
    for (const RegionId region : policy.span()) {
        if (!seats.contains(region)) {
            continue;
        }
        std::vector<Nodes> there =
            plan_within(state, probes, region, state.branches_in(id),
                        {id, seats.at(region), std::vector<placement::Partition>(partitions)});
        for (std::size_t i = 0; i < all.size(); ++i) {
            std::ranges::sort(there[i]);
            for (std::size_t n = 0; n < there[i].size(); ++n) {  // The nodes take turns to lead.
                all[i].push_back(there[i][(i + n) % there[i].size()]);
            }
        }
    }
    return all;
}

std::vector<directory::Command> next_span_steps(const State& state, const Probes& probes) {
    SpanSteps steps(state, probes);
    for (const auto& [id, keyspace] : state.contents().keyspaces) {
        if (keyspace.state != directory::KeyspaceState::kLive) {
            continue;
        }
        if (keyspace.is_global()) {
            steps.span(id, keyspace);
        }
        steps.reach_goal(id);
        for (const RegionId region : keyspace.regions) {
            steps.gather(id, keyspace, region);
        }
    }
    return std::move(steps).take();
}

}  // namespace distkv::control
