#include "directory/global.h"

#include "directory/branch.h"

namespace distkv::directory {

namespace {

bool is_any_region_dispensable(const std::map<RegionId, std::size_t>& voters) {
    std::size_t all = 0;
    std::size_t most = 0;
    for (const auto& [region, count] : voters) {
        all += count;
        most = std::max(most, count);
    }
    return all - most > all / 2;
}

std::size_t partitions_in_this_step(const State& state, KeyspaceId id) {
    const Keyspace& keyspace = *state.find(id);
    if (keyspace.changing > 0 || keyspace.regions.empty()) {
        return keyspace.changing;
    }
    const auto left = std::ranges::count_if(state.branches_in(id), [&](GroupId home) {
        return keyspace.is_global() ? !can_do_without_branches(state, home)
                                    : has_outliers(state, *state.find(home));
    });
    // The branches of all partitions go in one last step.
    return std::max<std::size_t>(static_cast<std::size_t>(left), keyspace.is_global() ? 1 : 0);
}

}  // namespace

bool survives_any_region(const State& state, const std::vector<NodeId>& nodes) {
    std::map<RegionId, std::size_t> voters;
    for (const NodeId node : nodes) {
        ++voters[state.find(node)->region];
    }
    return is_any_region_dispensable(voters);
}

// Regions take turns, the leader's first.
std::map<RegionId, std::size_t> seats_of(const State& state, const Policy& policy) {
    std::map<RegionId, std::size_t> takers;
    for (const auto& [node, member] : state.contents().members) {
        takers[member.region] += takes_replicas(member) ? 1 : 0;
    }
    std::map<RegionId, std::size_t> seats;
    std::map<RegionId, std::size_t> best;
    std::size_t all = 0;
    for (std::size_t round = 0; round < kReplicationFactorMax; ++round) {
        for (const RegionId region : policy.span()) {
            if (takers[region] > round && (round == 0 || all < policy.replication_factor)) {
                ++seats[region];
                ++all;
                best = is_any_region_dispensable(seats) ? seats : best;
            }
        }
    }
    return best;
}

std::vector<NodeId> wanted_nodes(const Branch& branch) {
    std::vector<NodeId> nodes;
    for (const auto& [id, replica] : branch.replicas) {
        if (replica.is_wanted()) {
            nodes.push_back(replica.node);
        }
    }
    std::ranges::sort(nodes);
    return nodes;
}

bool has_outliers(const State& state, const Branch& branch) {
    return branch.region != RegionId{} && std::ranges::any_of(branch.replicas, [&](const auto& at) {
               const Replica& replica = at.second;
               return (replica.is_wanted() || replica.role != Role::kNone) &&
                      state.find(replica.node)->region != branch.region;
           });
}

// An active home has changed its mode while all its branches had its writes.
bool needs_outliers(const State& state, GroupId group) {
    const Branch& branch = *state.find(group);
    return branch.is_sole_home() && branch.standbys.confirmed.empty() &&
           state.find(branch.keyspace)->regions.size() > 1 && !MUTANT(directory_gathers_early);
}

bool must_span(const State& state, const Branch& branch) {
    return branch.is_home() && state.find(branch.keyspace)->is_global();
}

// A global keyspace is sync, so each branch becomes a standby once it follows the home.
bool can_do_without_branches(const State& state, GroupId home) {
    const Branch& branch = *state.find(home);
    const bool spans = !is_changing(branch) && survives_any_region(state, wanted_nodes(branch));
    return (spans || MUTANT(directory_drops_branches_early)) && branch.deposed == Deposed::kNo &&
           !state.home_wanted(home) &&
           std::ranges::includes(branch.standbys.confirmed, state.followers_of(home));
}

Policy at_its_goal(Policy policy, const std::vector<RegionId>& regions) {
    policy.set_mode(policy.wanted_mode() == Mode::kGlobal ? ModeSetting(Global{regions})
                                                          : Active{});
    return policy;
}

std::optional<SetPolicy> step_to_goal(const State& state, KeyspaceId id) {
    const Keyspace& keyspace = *state.find(id);
    if (!keyspace.has_goal() || !keyspace.paused.empty() ||
        partitions_in_this_step(state, id) > 0) {
        return std::nullopt;
    }
    return SetPolicy{id, keyspace.policy_version, at_its_goal(keyspace, keyspace.regions)};
}

std::size_t changing_partitions(const State& state, KeyspaceId id) {
    return std::max<std::size_t>(partitions_in_this_step(state, id),
                                 state.find(id)->has_goal() ? 1 : 0);
}

}  // namespace distkv::directory
