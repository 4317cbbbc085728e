// In which regions a keyspace has its partitions.

#include "directory/branch.h"
#include "directory/global.h"
#include "directory/places/pins.h"
#include "directory/spread.h"
#include "directory/state.h"
#include "directory/weight.h"
#include "directory/words.h"
#include "geo/geography.h"

namespace distkv::directory {

namespace {

// Whether the region has nodes, and all of them have weight 0.
bool only_votes(const Contents& contents, RegionId region) {
    bool has_nodes = false;
    for (const auto& [node, member] : contents.members) {
        if (member.region == region && !member.is_removed()) {
            if (!holds_no_data(member)) {
                return false;
            }
            has_nodes = true;
        }
    }
    return has_nodes;
}

// Sessions that have seen more of that region are told (model/session_token.h). A region whose branches
// still wait to become active has no writes of its own, but release 1.0 notes a drop for it too.
void note_drop(const State& state, KeyspaceId id, Keyspace& keyspace, Drop drop) {
    const Cluster& cluster = state.cluster();
    const auto has_peers = [&state](GroupId home) { return state.find(home)->rules().has_peers; };
    const bool may_have_written = cluster.feature_level >= model::kFeatureLevel2
                                      ? std::ranges::any_of(state.branches_in(id), has_peers)
                                      : keyspace.has_active();
    if (!may_have_written || drop.kept_until == time::kHlcMax) {
        return;
    }
    if (keyspace.drops.size() == kDropsMax) {
        keyspace.drops.erase(keyspace.drops.begin());
    }
    if (cluster.feature_level >= model::kFeatureLevel2) {
        drop.next_group = GroupId{cluster.next_group};
    }
    keyspace.drops.push_back(drop);
}

}  // namespace

std::uint64_t State::replicas_wanted(const Branch& branch) const {
    if (must_span(*this, branch)) {
        std::uint64_t all = 0;
        for (const auto& [region, seats] : seats_of(*this, *find(branch.keyspace))) {
            all += seats;
        }
        return std::max<std::uint64_t>(all, kSpanMin);
    }
    const std::uint64_t factor = contents_.keyspaces.at(branch.keyspace).replication_factor;
    if (branch.region == RegionId{}) {
        return factor;
    }
    if (stays_single(*this, branch)) {
        return 1;
    }
    const auto there = std::ranges::count_if(contents_.members, [&branch](const auto& at) {
        return at.second.region == branch.region && takes_replicas(at.second);
    });
    return std::clamp<std::uint64_t>(static_cast<std::uint64_t>(there), 1, factor);
}

std::vector<GroupId> State::sources_of(const Branch& branch) const {
    const auto group = branch_of(branch.keyspace, branch.slots.from, branch.region);
    std::vector<GroupId> sources =
        group && branch.rules().has_peers ? peers_of(*group) : std::vector{branch.follows};
    std::erase_if(sources, [this](GroupId one) {
        const Branch* const source = find(one);
        return source == nullptr || source->deposed != Deposed::kNo || has_lost_majority(*source);
    });
    return sources;
}

bool State::needs_rebuilding(const Branch& branch) const {
    return has_lost_majority(branch) && !sources_of(branch).empty();
}

std::vector<GroupId> State::peers_of(GroupId group) const {
    const Branch& branch = contents_.branches.at(group);
    const Keyspace& keyspace = contents_.keyspaces.at(branch.keyspace);
    std::vector<GroupId> peers;
    for (const RegionId region : keyspace.regions) {
        const auto peer = branch.rules().has_peers
                              ? branch_of(branch.keyspace, branch.slots.from, region)
                              : std::nullopt;
        if (peer && peer != group) {
            peers.push_back(*peer);
        }
    }
    return peers;
}

GroupId State::writer_for(GroupId home, NodeId node) const {
    for (const GroupId peer : peers_of(home)) {
        if (find(node) != nullptr && find(node)->region == find(peer)->region) {
            return peer;
        }
    }
    return home;
}

// Lets the branches in that region stand for their partitions. No data moves.
Result<void> State::name_first_peers(KeyspaceId keyspace, RegionId region) {
    const std::vector<GroupId> firsts = branches_in(keyspace, region);
    if (firsts.empty()) {
        return fail(Errc::kInvalid, "keep a region that has the keyspace, and name it first");
    }
    if (std::ranges::any_of(branches_in(keyspace), [this](GroupId founder) {
            return find(founder)->epoch == 1 && find(founder)->reported_change == 0;
        })) {
        return fail(Errc::kRetry, "the keyspace is still being created");
    }
    for (const GroupId first : firsts) {
        if (find(first)->rules().has_peers && !find(first)->is_home()) {
            begin_epoch(find(first)->follows, first);
        }
    }
    return {};
}

bool State::was_dropped(KeyspaceId keyspace, const model::Origin& origin) const {
    return find(keyspace) != nullptr && origin.is_active() && find(group_of(origin)) == nullptr &&
           may_be_dropped(*find(keyspace), origin);
}

bool State::is_paused(const Branch& branch) const {
    return std::ranges::binary_search(contents_.keyspaces.at(branch.keyspace).paused,
                                      branch.region);
}

Result<RegionId> State::add_region(const std::string& name) {
    std::map<RegionId, Region>& regions = contents_.cluster.regions;
    if (!is_name(name) || regions.size() >= kRegionsMax) {
        return fail(Errc::kInvalid, "there is no region '" + name + "', and it cannot be added; '" +
                                        regions.begin()->second.name + "' would be right");
    }
    const RegionId next{regions.rbegin()->first.value + 1};
    regions[next] = {.name = name};
    return next;
}

bool State::has_home_in(KeyspaceId keyspace, RegionId region) const {
    return std::ranges::any_of(branches_in(keyspace, region),
                               [this](GroupId group) { return find(group)->is_sole_home(); });
}

Result<Answer> State::run(const AddRegion& command) {
    if (!command.at.empty()) {
        TRY(geo::parse_coordinates(command.at));
    }
    const auto known = region_named(command.name);
    const RegionId id = known ? *known : TRY(add_region(command.name));
    Region& region = contents_.cluster.regions.at(id);
    const bool moves = std::exchange(region.at, command.at) != command.at;
    return Answer{.changed = !known || moves};
}

Result<Answer> State::run(const PauseRegion& command) {
    Keyspace& keyspace = *TRY(keyspace_at(command.keyspace));
    const auto place = std::ranges::lower_bound(keyspace.paused, command.region);
    const bool is_paused = place != keyspace.paused.end() && *place == command.region;
    if (is_paused == command.paused) {
        return Answer{};
    }
    if (is_paused) {
        keyspace.paused.erase(place);
        return Answer{.changed = true};
    }
    if (keyspace.is_global()) {
        return fail(Errc::kInvalid,
                    "'" + keyspace.name + "' is global, and has no stream to pause");
    }
    if (std::ranges::find(keyspace.regions, command.region) == keyspace.regions.end()) {
        return fail(Errc::kInvalid, "'{}' is not in region {}", keyspace.name,
                    list_of(*this, {command.region}));
    }
    if (keyspace.has_active() && keyspace.paused.size() + 1 == keyspace.regions.size()) {
        return fail(Errc::kInvalid, "no other region of '" + keyspace.name + "' would take writes");
    }
    if ((!keyspace.has_active() && keyspace.regions.front() == command.region) ||
        has_home_in(command.keyspace, command.region)) {
        return fail(Errc::kInvalid, "'" + keyspace.name + "' has its home in " +
                                        cluster().regions.at(command.region).name +
                                        ". The home cannot be paused; pause another region");
    }
    keyspace.paused.insert(place, command.region);
    return Answer{.changed = true};
}

Result<void> State::check_regions(const std::vector<RegionId>& regions) const {
    if (std::set(regions.begin(), regions.end()).size() != regions.size()) {
        return fail(Errc::kInvalid, "each region can be named once");
    }
    for (const RegionId region : regions) {
        if (!cluster().regions.contains(region)) {
            return fail(Errc::kInvalid, "there is no region " + to_string(region));
        }
        if (only_votes(contents_, region)) {
            return fail(Errc::kInvalid, cluster().regions.at(region).name +
                                            " holds no data, because its nodes have weight 0: "
                                            "leave it out, or add a node with a weight there");
        }
    }
    const RegionId home = regions.front();
    if (std::ranges::none_of(contents_.members, [home](const auto& at) {
            return at.second.region == home && takes_replicas(at.second);
        })) {
        return fail(Errc::kInvalid,
                    "no active node is in " + cluster().regions.at(home).name + ", the home");
    }
    return {};
}

Result<void> State::check_regions(const SetRegions& command, const Keyspace& keyspace) const {
    if (command.regions.empty()) {
        return fail(Errc::kInvalid, "a keyspace needs at least one region");
    }
    TRY(check_regions(command.regions));
    Policy policy = keyspace.policy();
    policy.protection.standby = {};  // It goes with its region.
    TRY(check_policy(policy, command.regions, keyspace.partitions));
    const auto more = static_cast<std::size_t>(
        std::ranges::count_if(command.regions, [&keyspace](RegionId region) {
            return std::ranges::find(keyspace.regions, region) == keyspace.regions.end();
        }));
    TRY(check_room((keyspace.regions.empty() ? more - 1 : more) * keyspace.partitions));
    for (const RegionId region : keyspace.regions) {
        const bool stays = std::ranges::find(command.regions, region) != command.regions.end();
        if (!stays && has_home_in(command.keyspace, region)) {
            return fail(Errc::kInvalid, "the home of '" + keyspace.name + "' is in " +
                                            cluster().regions.at(region).name +
                                            ": move it first, by naming another region before it");
        }
    }
    if (std::ranges::binary_search(keyspace.paused, command.regions.front())) {
        return fail(Errc::kInvalid, cluster().regions.at(command.regions.front()).name +
                                        " is paused: resume it, then the home can move there");
    }
    return {};
}

Result<Answer> State::run(const SetRegions& command) {
    Keyspace& keyspace = *TRY(keyspace_at(command.keyspace));
    if (keyspace.is_global()) {
        return drop_branches(command, keyspace);
    }
    if (keyspace.regions == command.regions && !command.regions.empty()) {
        const bool pauses = command.pauses_sun && keyspace.sun.is_set() && !keyspace.sun.is_paused;
        const bool stops = pauses || (keyspace.spreads && !command.spreads);
        keyspace.spreads = keyspace.spreads && command.spreads;
        keyspace.sun.is_paused = keyspace.sun.is_paused || pauses;
        return Answer{.changed = stops, .number = keyspace.policy_version};
    }
    TRY(check_version(keyspace, command.expected_version));
    if (command.spreads && !keyspace.spreads) {
        return fail(Errc::kInvalid,
                    "the regions of '" + keyspace.name + "' were set meanwhile: try again");
    }
    TRY(check_regions(command, keyspace));
    const auto stands_elsewhere = [&](GroupId home) {
        return find(home)->rules().has_peers && find(home)->region != command.regions.front();
    };
    if (std::ranges::any_of(branches_in(command.keyspace), stands_elsewhere)) {
        TRY(name_first_peers(command.keyspace, command.regions.front()));
    }
    if (command.pauses_sun) {
        keyspace.sun.pause();
    }
    const bool had_none = keyspace.regions.empty();
    keyspace.spreads = command.spreads;
    if (had_none && keyspace.spreads && !keyspace.level_is_named) {
        keyspace.level = default_level(command.regions.size());
    }
    for (const RegionId region : std::exchange(keyspace.regions, command.regions)) {
        if (std::ranges::find(command.regions, region) == command.regions.end()) {
            std::erase(keyspace.paused, region);
            RegionId& standby = keyspace.protection.standby;
            standby = standby == region ? RegionId{} : standby;
            const auto kept = command.kept_until.find(region);
            note_drop(
                *this, command.keyspace, keyspace,
                {region, kept == command.kept_until.end() ? Hlc{} : kept->second, revision() + 1});
            for (const GroupId group : branches_in(command.keyspace, region)) {
                forget_branch(group);
            }
        }
    }
    if (had_none) {
        give_regions(command.keyspace, command.regions);
    }
    return Answer{.changed = true, .number = ++keyspace.policy_version};
}

// Nodes destroy the replicas of unknown partitions (duty.h, may_destroy); active ones list their
// orphans first. If the keyspace returns to that region, it gets new groups.
void State::forget_branch(GroupId group) {
    const Branch branch = std::move(contents_.branches.at(group));
    contents_.branches.erase(group);
    for (const auto& [id, replica] : branch.replicas) {
        by_node_[replica.node].erase(group);
    }
    forget(group, branch);
}

GroupId State::open_branch(GroupId home, RegionId region, const std::vector<NodeId>& nodes) {
    const Branch& like = contents_.branches.at(home);
    return add_branch({.keyspace = like.keyspace,
                       .slots = like.slots,
                       .epoch = like.epoch,
                       .region = region,
                       .follows = home,
                       .mode = like.mode,
                       .mode_changes = like.mode_changes,
                       .splits = like.splits,
                       .wants_split = like.wants_split,
                       .split_at = like.split_at},
                      nodes);
}

// The "home" of an active partition only stands for it. A peer does that until the new one exists.
void State::rebuild_branch(GroupId lost, const std::vector<NodeId>& nodes) {
    const Branch was = contents_.branches.at(lost);
    const GroupId home = was.is_home() ? sources_of(was).front() : was.follows;
    if (was.is_home()) {
        begin_epoch(lost, home);
    }
    forget_branch(lost);
    const GroupId fresh = open_branch(home, was.region, nodes);
    if (was.is_home()) {
        begin_epoch(home, fresh);
    }
}

Result<Answer> State::run(const OpenBranches& command) {
    Keyspace& keyspace = *TRY(keyspace_at(command.keyspace));
    const std::vector<GroupId> old = branches_in(command.keyspace, command.region);
    const auto is_lost = [this](GroupId group) { return needs_rebuilding(*find(group)); };
    if (!old.empty() && std::ranges::none_of(old, is_lost)) {
        return Answer{};
    }
    if (std::ranges::find(keyspace.regions, command.region) == keyspace.regions.end()) {
        return fail(Errc::kInvalid, "'{}' is not configured for region {}", keyspace.name,
                    to_string(command.region));
    }
    const std::vector<GroupId> homes = branches_in(command.keyspace);
    if (command.placement.size() != homes.size()) {
        return fail(Errc::kInvalid, "'{}' has {} partitions, not {}", keyspace.name, homes.size(),
                    command.placement.size());
    }
    TRY(check_room(homes.size() - old.size()));
    TRY(check_placement(command.placement, keyspace.replication_factor, command.region));
    if (!old.empty()) {
        note_drop(*this, command.keyspace, keyspace,
                  {.region = command.region, .kept_until = {}, .revision = revision() + 1});
    }
    for (std::size_t i = 0; i < homes.size(); ++i) {
        if (old.empty()) {
            open_branch(homes[i], command.region, command.placement[i]);
        } else if (is_lost(old[i])) {
            rebuild_branch(old[i], command.placement[i]);
        }
    }
    // An empty branch may succeed the home only at version 1, when no branch can have had more.
    keyspace.policy_version += old.empty() ? 0 : 1;
    return Answer{.changed = true};
}

}  // namespace distkv::directory
