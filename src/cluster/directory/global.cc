#include "directory/global.h"

#include "directory/branch.h"
#include "directory/weight.h"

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

namespace {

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

// ---- Commands

Result<void> State::check_span(const Policy& policy) const {
    if (policy.span().size() < kSpanMin || policy.span().size() > kReplicationFactorMax) {
        return fail(Errc::kInvalid,
                    "a global keyspace needs {} to {} regions, so that a majority "
                    "outlives any one, and it would have {}; name them in 'regions', "
                    "or use mode=primary",
                    kSpanMin, kReplicationFactorMax,
                    std::max<std::size_t>(1, policy.span().size()));
    }
    TRY(check_regions(policy.span()));
    const auto seats = seats_of(*this, policy);
    const auto has_nodes = [&seats](RegionId region) { return seats.contains(region); };
    if (!std::ranges::all_of(policy.span(), has_nodes)) {
        return fail(Errc::kInvalid,
                    "a global keyspace needs an active node in each of its regions; add one where "
                    "`distkv region status` shows none, or name other regions");
    }
    return {};
}

Result<void> State::check_new_span(const Keyspace& keyspace, const Policy& policy) const {
    if (keyspace.strictest_mode() == Mode::kActive || policy.mode() == Mode::kActive) {
        return fail(Errc::kInvalid,
                    "a keyspace changes between active and global by way of mode=primary; set that "
                    "first, and let it finish");
    }
    if (!policy.is_global()) {
        const std::size_t more = keyspace.span().size() - 1;
        return check_room(keyspace.regions.empty() ? more * keyspace.partitions : 0);
    }
    TRY(check_span(policy));
    if (keyspace.is_global() && !keyspace.regions.empty()) {
        return fail(Errc::kInvalid, "the keyspace is becoming global: wait, or set mode=primary");
    }
    if (!keyspace.is_global() && policy.span() != keyspace.regions) {
        return fail(Errc::kInvalid, "a keyspace becomes global in the regions that it has");
    }
    return keyspace.is_global() ? Result<void>() : check_new_mode(keyspace);
}

// The planner then opens the other branches.
void State::give_regions(KeyspaceId id, std::vector<RegionId> regions) {
    for (const GroupId group : branches_in(id)) {
        Branch& home = contents_.branches.at(group);
        home.region = regions.front();
        index(group, home);
    }
    contents_.keyspaces.at(id).regions = std::move(regions);
}

Result<Answer> State::drop_branches(const SetRegions& command, Keyspace& keyspace) {
    if (!command.regions.empty()) {
        return fail(Errc::kInvalid,
                    "'" + keyspace.name + "' is global, and gets no separate copies in regions");
    }
    if (keyspace.regions.empty()) {
        return Answer{.number = keyspace.policy_version};
    }
    TRY(check_version(keyspace, command.expected_version));
    const std::vector<GroupId> homes = branches_in(command.keyspace);
    const auto is_ready = [this](GroupId home) { return can_do_without_branches(*this, home); };
    if (!std::ranges::all_of(homes, is_ready)) {
        return fail(Errc::kInvalid,
                    "'" + keyspace.name + "' still needs its regions' copies: plan again");
    }
    for (const GroupId group : homes) {
        for (const GroupId follower : others_of(group)) {
            forget_branch(follower);
        }
        Branch& home = contents_.branches.at(group);
        forget(group, home);
        home.region = {};
        home.standbys = {.version = home.standbys.version + 1};
        index(group, home);
    }
    keyspace.regions.clear();
    return Answer{.changed = true, .number = ++keyspace.policy_version};
}

Result<void> State::check_place(const PlaceAll& command, const Branch& branch) const {
    const auto refuse = [&command](std::string_view why) {
        return fail(Errc::kInvalid, "partition {} {}: plan again", command.group, why);
    };
    if (branch.change != command.expected_change || has_lost_majority(branch)) {
        return refuse("has changed meanwhile, or has lost its majority");
    }
    const bool spans = must_span(*this, branch);
    const std::vector<RegionId> regions =
        spans ? find(branch.keyspace)->span() : std::vector{branch.region};
    TRY(check_placement({command.nodes}, kReplicationFactorMax, {}));
    std::size_t replicas = branch.replicas.size();
    for (const NodeId node : command.nodes) {
        const bool is_new = wanted_on(branch, node) == raft::kNobody;
        if (std::ranges::count(regions, find(node)->region) == 0 ||
            (is_new && must_leave_first(cluster(), branch, node)) ||
            (!holds_any(branch, node) && ++replicas > kReplicasMax)) {
            return refuse(fmt::format("can have no replica on node {} now", node));
        }
    }
    if (spans && !survives_any_region(*this, command.nodes)) {
        return refuse("would not survive the loss of a region");
    }
    if (!spans && needs_outliers(command.group)) {
        return refuse("needs its voters in other regions until it has a standby");
    }
    return {};
}

// An active home has changed its mode while all its branches had its writes.
bool State::needs_outliers(GroupId group) const {
    const Branch& branch = contents_.branches.at(group);
    return branch.is_sole_home() && branch.standbys.confirmed.empty() &&
           find(branch.keyspace)->regions.size() > 1 && !MUTANT(directory_gathers_early);
}

Result<Answer> State::run(const PlaceAll& command) {
    Branch& branch = *TRY(live_branch(command.group));
    if (std::ranges::is_permutation(command.nodes, wanted_nodes(branch))) {
        return Answer{.number = branch.change};
    }
    TRY(check_place(command, branch));
    ++branch.change;
    for (const auto& [id, replica] : branch.replicas) {
        if (replica.is_wanted() && std::ranges::count(command.nodes, replica.node) == 0) {
            set_gone(branch, id);
        }
    }
    for (const NodeId node : command.nodes) {
        if (wanted_on(branch, node) == raft::kNobody) {
            keep_or_add_replica(command.group, branch, node);
        }
    }
    return Answer{.changed = true, .number = branch.change};
}

}  // namespace distkv::directory
