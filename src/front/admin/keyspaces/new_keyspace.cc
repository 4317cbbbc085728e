#include "admin/keyspaces/new_keyspace.h"

#include "admin/status/safety.h"
#include "control/failover/succession.h"
#include "control/reconcile/cluster_view.h"
#include "control/reconcile/spans.h"
#include "directory/contents.h"
#include "directory/policy_checks.h"
#include "directory/spread.h"
#include "placement/planner.h"

namespace distkv::admin {

namespace {

constexpr Duration kStandbysWithin = std::chrono::seconds(5);
constexpr Duration kLookForStandbysEvery = std::chrono::milliseconds(20);
constexpr Duration kAskHomeAgainAfter = std::chrono::milliseconds(100);

// A node that has just started gets answers to its own probes up to two seconds before it gets the
// others' probes. So a known clock offset also counts as a sign of life.
bool is_reachable(const control::Probes& probes, NodeId node) {
    const bool has_only_answered = !probes.heard_ago(node) && probes.clocks().offset_of(node);
    return (probes.is_up(node) || has_only_answered) &&
           probes.silence_of(node) < control::kFailoverSilence;
}

// Returns a node of the region that seems able to take a replica. It prefers this one.
std::optional<NodeId> taker_in(const directory::State& directory, const control::Probes& probes,
                               directory::RegionId region) {
    std::optional<NodeId> found;
    for (const auto& [node, member] : directory.contents().members) {
        if ((!found || node == probes.here()) && member.region == region &&
            directory::takes_replicas(member) && is_reachable(probes, node) &&
            !probes.runs_ahead(node)) {
            found = node;
        }
    }
    return found;
}

// Returns the regions that take data, the home first; none if there is only one. Unless the home is
// named, it is that of `default`, or else the first region that is up.
std::vector<directory::RegionId> every_region(const directory::State& directory,
                                              const control::Probes& probes,
                                              directory::RegionId named) {
    std::vector<directory::RegionId> regions = directory::regions_with_data(directory);
    directory::RegionId home = named;
    if (home == directory::RegionId{}) {
        if (regions.size() < 2) {
            return {};
        }
        const auto other = directory.keyspace_named(directory::kDefaultKeyspace);
        const auto usual = other ? actual_home(directory, *other) : directory::RegionId{};
        home = std::ranges::max(regions, {}, [&](directory::RegionId region) {
            return std::pair(taker_in(directory, probes, region).has_value(), region == usual);
        });
    }
    std::erase(regions, home);
    regions.insert(regions.begin(), home);
    return regions;
}

bool may_get_standbys(const directory::State& directory, const control::Probes& probes,
                      KeyspaceId id) {
    const directory::Keyspace& keyspace = *directory.find(id);
    const auto lacks_one = [&](GroupId home) {
        return directory.find(home)->standbys.confirmed.empty();
    };
    const auto is_up = [&](directory::RegionId region) {
        return taker_in(directory, probes, region).has_value();
    };
    return keyspace.protection.acknowledge != directory::Acknowledge::kAsync &&
           std::ranges::count_if(keyspace.regions, is_up) > 1 &&
           std::ranges::any_of(directory.branches_in(id), lacks_one);
}

}  // namespace

Result<void> check_keyspace_name(std::string_view name) {
    if (!name.empty() && name.find_first_not_of("0123456789") == std::string::npos) {
        return fail(Errc::kInvalid, "name: a bare number is what Redis clients call a database");
    }
    if (name == "." || name == "..") {
        return fail(Errc::kInvalid, "name: HTTP clients remove '.' and '..' from a path");
    }
    for (const std::string_view prefix : {std::string_view("_orphans."), directory::kViewPrefix}) {
        if (name.starts_with(prefix)) {
            return fail(Errc::kInvalid, "name: the prefix '{}' is reserved", prefix);
        }
    }
    return {};
}

Task<Result<void>> await_living_home(World& world, control::DirectoryClient& directory,
                                     const control::Probes& probes, time::Budget budget) {
    for (; !budget.spent(world.mono_now()); co_await world.sleep_for(kAskHomeAgainAfter)) {
        const auto regions = every_region(directory.state(), probes, {});
        const auto node =
            regions.empty() ? std::nullopt : taker_in(directory.state(), probes, regions.front());
        const bool is_here = !node || node == probes.here();
        if (is_here) {
            co_return Result<void>();
        }
        // A node that has only just joined counts the others as down until their first probes.
        const bool was_heard = probes.heard_ago(*node).has_value();
        if (was_heard && co_await directory.is_answering(*node, budget)) {
            co_return Result<void>();
        }
    }
    co_return fail(Errc::kRetry, "the region that would be the home does not answer; try again");
}

Result<directory::CreateKeyspace> planned(NewKeyspace wanted, clock::DurableClock& clock,
                                          const directory::State& directory,
                                          const control::Probes& probes) {
    const bool spreads = wanted.regions.empty();
    if (spreads) {
        wanted.regions = every_region(directory, probes, wanted.home);
    }
    const directory::RegionId home =
        wanted.regions.empty() ? directory::RegionId{} : wanted.regions.front();
    const Hlc now =
        clock.is_ahead() && !clock.asks() ? Hlc::at(clock.stamping_wall()) : TRY(clock.stamp_now());
    directory::CreateKeyspace create{
        .name = std::move(wanted.name),
        .policy = {.replication_factor = wanted.replication,
                   .level = directory::default_level(wanted.regions.size())},
        .created = now,
        .placement = {},
        .regions = std::move(wanted.regions),
        .spreads = spreads && home != directory::RegionId{}};
    if (wanted.is_global) {
        create.policy.set_mode(directory::Global{std::exchange(create.regions, {})});
        TRY(directory::check_span(directory, create.policy));
        create.placement = control::plan_span(directory, probes, directory.cluster().next_keyspace,
                                              create.policy, wanted.partitions);
        return create;
    }
    placement::Keyspace empty{.id = directory.cluster().next_keyspace,
                              .replicas_wanted = wanted.replication,
                              .partitions = {}};
    for (std::uint64_t i = 0; i < wanted.partitions; ++i) {
        empty.partitions.push_back({.id = {i}, .replicas = {}, .leader = {}, .load = {}});
    }
    placement::Cluster there = control::ClusterView(directory, probes, home).cluster();
    const auto runs_ahead = [&](const auto& member) { return probes.runs_ahead(member.id); };
    if (there.members.empty() || !std::ranges::all_of(there.members, runs_ahead)) {
        std::erase_if(there.members, runs_ahead);
    } else if (check_keyspace_name(create.name)) {
        // Only a user can choose another region. Views and lists of orphans, whose names fail that
        // check, must stay with their source.
        return fail(Errc::kInvalid,
                    "the timestamps of the home region are ahead of the time; name another region "
                    "first, or see `distkv cluster status`");
    }
    if (!wanted.is_async && avoids_pairs(directory, create.policy, create.regions.size(), home)) {
        control::keep_one_member(there, probes);
    }
    const control::Sight sight = control::sight_of(directory, probes);
    control::avoid_silent_nodes(sight, there.members, empty);
    for (placement::Partition& each : placement::placed(there, std::move(empty)).partitions) {
        const auto up = static_cast<std::size_t>(std::ranges::count_if(each.replicas, sight.is_up));
        if (!each.replicas.empty() && 2 * up <= each.replicas.size() &&
            check_keyspace_name(create.name)) {
            return fail(Errc::kRetry,
                        "too few of the nodes that would hold the keyspace are up, so it could "
                        "take no writes; see `distkv cluster status`");
        }
        create.placement.push_back(std::move(each.replicas));
    }
    return create;
}

// Half of the budget is left for what the caller has to do.
Task<void> await_standbys(World& world, const directory::State& directory,
                          const control::Probes& probes, std::string name, time::Budget budget) {
    const MonoTime due =
        world.mono_now() + std::min(kStandbysWithin, budget.left(world.mono_now()) / 2);
    for (; world.mono_now() < due; co_await world.sleep_for(kLookForStandbysEvery)) {
        // This node's copy of the directory may not have the keyspace yet.
        const auto id = directory.keyspace_named(name);
        if (id && !may_get_standbys(directory, probes, *id)) {
            break;
        }
    }
}

Task<Result<bool>> has_key_with(World& world, coordinator::Coordinator& coordinator,
                                KeyspaceId keyspace, Bytes prefix) {
    const auto context = [&] {
        return model::Context{.keyspace = keyspace,
                              .passes_closed = true,
                              .budget = world.budget(time::kDefaultTimeout)};
    };
    // The count succeeds only once every partition has this node's version of the policy, and so
    // refuses the prefix. The scan must begin after that, because it waits only for the intents
    // that exist when it arrives.
    static_cast<void>(CO_TRY(co_await coordinator.count_keys(context())));
    const auto has_it = [&prefix](const model::ScannedKey& one) {
        return model::placing_name(one.key).starts_with(prefix);
    };
    for (std::optional next = model::ScanPlace(); next;) {
        const model::ScanPage page =
            CO_TRY(co_await coordinator.scan(context(), *next, model::kScanKeysMax, {}, true));
        if (std::ranges::any_of(page.keys, has_it)) {
            co_return true;
        }
        next = page.next;
    }
    co_return false;
}

}  // namespace distkv::admin
