// The commands that say in which regions a keyspace has its partitions.

#include "directory/apply/commands.h"
#include "directory/branch.h"
#include "directory/check.h"
#include "directory/global.h"
#include "directory/pins.h"
#include "directory/policy_checks.h"
#include "directory/spread.h"
#include "geo/geography.h"

namespace distkv::directory {

namespace {

// Records that a region has left an active keyspace, perhaps with writes that the others lack.
// Sessions that have seen such writes are told (model/session_token.h). A region whose branches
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

// Lets the branches in that region stand for their partitions. No data moves.
Result<void> name_first_peers(Editor& state, KeyspaceId keyspace, RegionId region) {
    const std::vector<GroupId> firsts = state.branches_in(keyspace, region);
    if (firsts.empty()) {
        return fail(Errc::kInvalid, "keep a region that has the keyspace, and name it first");
    }
    if (std::ranges::any_of(state.branches_in(keyspace), [&](GroupId founder) {
            return state.find(founder)->epoch == 1 && state.find(founder)->reported_change == 0;
        })) {
        return fail(Errc::kRetry, "the keyspace is still being created");
    }
    for (const GroupId first : firsts) {
        if (state.find(first)->rules().has_peers && !state.find(first)->is_home()) {
            state.begin_epoch(state.find(first)->follows, first);
        }
    }
    return {};
}

bool has_home_in(const State& state, KeyspaceId keyspace, RegionId region) {
    return std::ranges::any_of(state.branches_in(keyspace, region),
                               [&](GroupId group) { return state.find(group)->is_sole_home(); });
}

Result<void> check_new_regions(const State& state, const SetRegions& command,
                               const Keyspace& keyspace) {
    if (command.regions.empty()) {
        return fail(Errc::kInvalid, "a keyspace needs at least one region");
    }
    TRY(check_regions(state, command.regions));
    Policy policy = keyspace.policy();
    policy.protection.standby = {};  // It goes with its region.
    TRY(check_policy(state, policy, command.regions, keyspace.partitions));
    const auto more = static_cast<std::size_t>(
        std::ranges::count_if(command.regions, [&keyspace](RegionId region) {
            return std::ranges::find(keyspace.regions, region) == keyspace.regions.end();
        }));
    TRY(check_room(state, (keyspace.regions.empty() ? more - 1 : more) * keyspace.partitions));
    for (const RegionId region : keyspace.regions) {
        const bool stays = std::ranges::find(command.regions, region) != command.regions.end();
        if (!stays && has_home_in(state, command.keyspace, region)) {
            return fail(Errc::kInvalid, "the home of '" + keyspace.name + "' is in " +
                                            state.cluster().regions.at(region).name +
                                            ": move it first, by naming another region before it");
        }
    }
    if (std::ranges::binary_search(keyspace.paused, command.regions.front())) {
        return fail(Errc::kInvalid, state.cluster().regions.at(command.regions.front()).name +
                                        " is paused: resume it, then the home can move there");
    }
    return {};
}

Result<Answer> drop_branches(Editor& state, const SetRegions& command, Keyspace& keyspace) {
    if (!command.regions.empty()) {
        return fail(Errc::kInvalid,
                    "'" + keyspace.name + "' is global, and gets no separate copies in regions");
    }
    if (keyspace.regions.empty()) {
        return Answer{.number = keyspace.policy_version};
    }
    TRY(check_version(keyspace, command.expected_version));
    const std::vector<GroupId> homes = state.branches_in(command.keyspace);
    const auto is_ready = [&](GroupId home) { return can_do_without_branches(state, home); };
    if (!std::ranges::all_of(homes, is_ready)) {
        return fail(Errc::kInvalid,
                    "'" + keyspace.name + "' still needs its regions' copies: plan again");
    }
    for (const GroupId group : homes) {
        for (const GroupId follower : state.others_of(group)) {
            state.forget_branch(follower);
        }
        Branch& home = state.at(group);
        state.index().remove(group, home);
        home.region = {};
        home.standbys = {.version = home.standbys.version + 1};
        state.index().add(group, home);
    }
    keyspace.regions.clear();
    return Answer{.changed = true, .number = ++keyspace.policy_version};
}

GroupId open_branch(Editor& state, GroupId home, RegionId region,
                    const std::vector<NodeId>& nodes) {
    const Branch& like = state.at(home);
    CHECK(region != RegionId{});
    CHECK(region != like.region, "a partition has one branch in each region");
    return state.add_branch({.keyspace = like.keyspace,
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
void rebuild_branch(Editor& state, GroupId lost, const std::vector<NodeId>& nodes) {
    const Branch was = state.at(lost);
    CHECK(has_lost_majority(was), "a branch that can still commit is never replaced");
    const GroupId home = was.is_home() ? state.sources_of(was).front() : was.follows;
    if (was.is_home()) {
        state.begin_epoch(lost, home);
    }
    state.forget_branch(lost);
    const GroupId fresh = open_branch(state, home, was.region, nodes);
    if (was.is_home()) {
        state.begin_epoch(home, fresh);
    }
}

}  // namespace

Result<RegionId> add_region(Editor& state, const std::string& name) {
    CHECK(!state.region_named(name), "names of regions are unique");
    std::map<RegionId, Region>& regions = state.contents().cluster.regions;
    if (!is_name(name) || regions.size() >= kRegionsMax) {
        return fail(Errc::kInvalid, "there is no region '" + name + "', and it cannot be added; '" +
                                        regions.begin()->second.name + "' would be right");
    }
    const RegionId next{regions.rbegin()->first.value + 1};
    regions[next] = {.name = name};
    return next;
}

// Gives regions to a keyspace that has had none. Its homes count as being in the first, and the
// planner then opens the branches in the others.
void give_regions(Editor& state, KeyspaceId id, std::vector<RegionId> regions) {
    CHECK(!regions.empty());
    for (const GroupId group : state.branches_in(id)) {
        Branch& home = state.at(group);
        CHECK(home.region == RegionId{}, "the index would keep it under its former region too");
        home.region = regions.front();
        state.index().add(group, home);
    }
    state.at(id).regions = std::move(regions);
}

Result<Answer> run(Editor& state, const AddRegion& command) {
    if (!command.at.empty()) {
        TRY(geo::parse_coordinates(command.at));
    }
    const auto known = state.region_named(command.name);
    const RegionId id = known ? *known : TRY(add_region(state, command.name));
    Region& region = state.contents().cluster.regions.at(id);
    const bool moves = std::exchange(region.at, command.at) != command.at;
    return Answer{.changed = !known || moves};
}

Result<Answer> run(Editor& state, const PauseRegion& command) {
    Keyspace& keyspace = *TRY(state.keyspace_at(command.keyspace));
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
                    list_of(state, {command.region}));
    }
    if (keyspace.has_active() && keyspace.paused.size() + 1 == keyspace.regions.size()) {
        return fail(Errc::kInvalid, "no other region of '" + keyspace.name + "' would take writes");
    }
    if ((!keyspace.has_active() && keyspace.regions.front() == command.region) ||
        has_home_in(state, command.keyspace, command.region)) {
        return fail(Errc::kInvalid, "'" + keyspace.name + "' has its home in " +
                                        state.cluster().regions.at(command.region).name +
                                        ". The home cannot be paused; pause another region");
    }
    keyspace.paused.insert(place, command.region);
    return Answer{.changed = true};
}

Result<Answer> run(Editor& state, const SetRegions& command) {
    Keyspace& keyspace = *TRY(state.keyspace_at(command.keyspace));
    if (keyspace.is_global()) {
        return drop_branches(state, command, keyspace);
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
    TRY(check_new_regions(state, command, keyspace));
    const auto stands_elsewhere = [&](GroupId home) {
        return state.find(home)->rules().has_peers &&
               state.find(home)->region != command.regions.front();
    };
    if (std::ranges::any_of(state.branches_in(command.keyspace), stands_elsewhere)) {
        TRY(name_first_peers(state, command.keyspace, command.regions.front()));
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
            note_drop(state, command.keyspace, keyspace,
                      {region, kept == command.kept_until.end() ? Hlc{} : kept->second,
                       state.revision() + 1});
            for (const GroupId group : state.branches_in(command.keyspace, region)) {
                state.forget_branch(group);
            }
        }
    }
    if (had_none) {
        give_regions(state, command.keyspace, command.regions);
    }
    return Answer{.changed = true, .number = ++keyspace.policy_version};
}

Result<Answer> run(Editor& state, const OpenBranches& command) {
    Keyspace& keyspace = *TRY(state.keyspace_at(command.keyspace));
    const std::vector<GroupId> old = state.branches_in(command.keyspace, command.region);
    const auto is_lost = [&](GroupId group) { return state.needs_rebuilding(*state.find(group)); };
    if (!old.empty() && std::ranges::none_of(old, is_lost)) {
        return Answer{};
    }
    if (std::ranges::find(keyspace.regions, command.region) == keyspace.regions.end()) {
        return fail(Errc::kInvalid, "'{}' is not configured for region {}", keyspace.name,
                    to_string(command.region));
    }
    const std::vector<GroupId> homes = state.branches_in(command.keyspace);
    if (command.placement.size() != homes.size()) {
        return fail(Errc::kInvalid, "'{}' has {} partitions, not {}", keyspace.name, homes.size(),
                    command.placement.size());
    }
    CHECK(old.empty() || old.size() == homes.size(), "a region has all partitions, or none");
    TRY(check_room(state, homes.size() - old.size()));
    TRY(check_placement(state, command.placement, keyspace.replication_factor, command.region));
    if (!old.empty()) {
        note_drop(state, command.keyspace, keyspace,
                  {.region = command.region, .kept_until = {}, .revision = state.revision() + 1});
    }
    for (std::size_t i = 0; i < homes.size(); ++i) {
        if (old.empty()) {
            open_branch(state, homes[i], command.region, command.placement[i]);
        } else if (is_lost(old[i])) {
            rebuild_branch(state, old[i], command.placement[i]);
        }
    }
    // An empty branch may succeed the home only at version 1, when no branch can have had more.
    keyspace.policy_version += old.empty() ? 0 : 1;
    return Answer{.changed = true};
}

}  // namespace distkv::directory
