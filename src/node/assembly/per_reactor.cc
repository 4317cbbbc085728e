#include "node/assembly/per_reactor.h"

#include "control/directory_copy.h"
#include "directory/branch.h"
#include "node/assembly.h"
#include "node/clients/redirect_clients.h"
#include "node/clients/saga_resumer.h"
#include "node/views/views.h"
#include "orphans/worker.h"
#include "partition/state/entry.h"

namespace distkv::node {

using control::Condition;

namespace {

// Returns whether a group needs protection against a voter that restarts from an old copy of its
// disk. Global partitions do (decision 63), and so does the directory (decision 67).
bool needs_guard(ReactorStorage& reactor, GroupId group) {
    // Both the replica's state and the directory are consulted, because either may be behind: after
    // a start, or while the directory's replica is being replaced.
    const partition::StoreMachine* const machine = reactor.store.find(group);
    if (machine != nullptr && machine->now().state.is_global &&
        !machine->now().tenures.all.empty()) {
        return true;
    }
    if (reactor.knowledge.copy.feature_level() < model::kFeatureLevel2) {
        return false;
    }
    const directory::State& state = reactor.knowledge.copy.state();
    if (group == control::kDirectoryGroup) {
        return state.contents().members.size() > 1;
    }
    const directory::Branch* const branch = state.find(group);
    return branch != nullptr && branch->region == directory::RegionId{} &&
           state.find(branch->keyspace)->is_global();
}

// Returns whether the directory confirms that the only voter of a group has not been replaced, as
// it may have been if the node runs on an old copy of its disk. A node that hears no other node
// cannot find that out, and serves what it has (decision 63). That includes a cluster of one node,
// whose directory is on the same disk.
bool confirms_only_voter(const Knowledge& knowledge, const multiraft::GroupView& here) {
    // A node begins to lead as soon as it has compared its clock with a peer's, which may be before
    // the probes report that peer as up. So a known offset also counts as contact.
    const auto is_heard = [&probes = *knowledge.probes](NodeId node) {
        return probes.is_up(node) || probes.clocks().offset_of(node);
    };
    if (std::ranges::none_of(knowledge.probes->watched(), is_heard)) {
        return true;
    }
    const control::DirectoryCopy& copy = knowledge.copy;
    const directory::State& state = copy.state();
    const directory::Branch* const branch = state.find(here.id);
    return copy.was_current_since(MonoTime::min()) && branch != nullptr &&
           branch->replicas.contains(here.replica) && !control::has_forgotten_voters(state, here);
}

multiraft::HostServices host_services(ReactorStorage& reactor, std::uint64_t level_known) {
    Knowledge& knowledge = reactor.knowledge;
    return {
        .address_of = [&](GroupId group,
                          raft::ReplicaId id) { return knowledge.addresses.address_of(group, id); },
        .make_machine = [&, level_known](GroupId group,
                                         raft::ReplicaId) -> std::unique_ptr<multiraft::Machine> {
            if (group == control::kDirectoryGroup) {
                return std::make_unique<control::DirectoryMachine>(reactor.world, "directory",
                                                                   knowledge.copy, level_known);
            }
            return std::make_unique<partition::StoreMachine>(reactor.store, group);
        },
        .has_room =
            [&](GroupId group, world::Address at) {
                const bool is_directory = group == control::kDirectoryGroup;
                return !knowledge.has_condition(
                    at.node, is_directory ? Condition::kDiskFull : Condition::kDiskLow);
            },
        .is_essential =
            [&](GroupId group, ByteView entry) {
                return !knowledge.has_condition(reactor.world.node(), Condition::kDiskFull) &&
                       (group == control::kDirectoryGroup || partition::is_steering(entry));
            },
        .close_time = [&] { return reactor.clock.stamp_now().value_or(Hlc{}); },
        .ceiling_max = [&](world::Address from) { return knowledge.latest_from(from.node); },
        .guard =
            [&](GroupId group) {
                return needs_guard(reactor, group) ? std::optional(reactor.clock.stamping_wall())
                                                   : std::nullopt;
            },
        .as_far_as = [&](world::Address there) -> std::optional<world::Address> {
            const auto node = knowledge.probes->as_far_as(there.node);
            return node ? std::optional(world::control_address(*node)) : std::nullopt;
        },
        .fell_silent =
            [&](world::Address there) {
                reactor.calls.give_up(there);
                knowledge.probes->publish();
            }};
}

partition::PartitionOptions partition_options(ReactorStorage& reactor,
                                              const AssemblyOptions& options) {
    const Knowledge& knowledge = reactor.knowledge;
    return {
        .work_at_once = options.work_at_once,
        .large_entries_bytes_max = options.client_limits.bytes_in_flight /
                                   service::ClientLimits::kCopies / reactor.world.reactor_count(),
        .latest_from = [&](NodeId node) { return knowledge.latest_from(node); },
        .has_other_leader =
            [&](GroupId group) {
                return knowledge.probes->has_other_leader(knowledge.copy.state(), group);
            },
        .notified =
            [&] {
                return knowledge.copy.state().contents().settings.text_of(model::kNotifiedSetting);
            },
        .directory_permits =
            [&](GroupId home, std::uint64_t epoch) {
                return !reactor.switchboard.is_deaf() &&
                       knowledge.copy.permits(home, epoch, reactor.world.mono_now());
            },
        .confirms_only_voter = std::bind_front(confirms_only_voter, std::cref(knowledge)),
        // The copy of the directory returns to an older state when its replica restarts, but the
        // feature level must never fall. So the highest one is remembered.
        .feature_level =
            [&, known = std::uint64_t{1}]() mutable {
                return known = std::max(known, knowledge.copy.feature_level());
            },
        .may_be_dropped =
            [&](const partition::GroupState& state, const model::Origin& origin) {
                const directory::State& known = knowledge.copy.state();
                const directory::Branch* const branch =
                    known.find(directory::group_of(state.origin));
                // A copy of the directory that is older than the partition's state may not show yet
                // that the region was dropped.
                return branch == nullptr ||
                       known.policy_version_of(*branch) < state.policy_version ||
                       directory::may_be_dropped(*known.find(branch->keyspace), origin);
            }};
}

std::function<const directory::State&()> directory_in(const Knowledge& knowledge) {
    return [&]() -> const directory::State& { return knowledge.copy.state(); };
}

}  // namespace

Task<Result<void>> ReactorStorage::open(const AssemblyOptions& options) {
    if (options.checks_promotions) {
        store.pool().check_promotions();
    }
    const std::uint64_t level_known = options.enrolment.info.feature_level;
    knowledge.addresses.learn(options.contacts);
    multiraft::HostOptions own = options.host;
    own.ends_with_world = false;
    own.urgent_group = control::kDirectoryGroup;
    own.log.directory.insert(0, world::folder_of(world.reactor()));
    own.snapshots.insert(0, world::folder_of(world.reactor()));
    host = CO_TRY(co_await multiraft::Host::open(world, own, host_services(*this, level_known)));
    calls.set_detour([this](world::Address silent, const peer::Calls::MayRelay& may_relay) {
        return host->detour_to(silent, may_relay);
    });
    switchboard.connect(world::FrameFormat::kGroups,
                        [this](const world::Frame& frame) { host->receive(frame); });
    partitions.emplace(world, *host, store, clock, partition_options(*this, options));
    partitions->writes.set_room([&known = knowledge](GroupId group) {
        return known.probes->has_room(group, known.addresses);
    });
    co_return Result<void>();
}

ReactorServices::ReactorServices(ReactorStorage& storage, ControlPlane& plane,
                                 AssemblyOptions& options)
    : replicator(
          {.world = storage.world,
           .calls = storage.calls,
           .host = *storage.host,
           .store = storage.store,
           .partitions = *storage.partitions,
           .clock = storage.clock,
           .directory = directory_in(storage.knowledge),
           .leader_of = [&plane](GroupId group) { return plane.probes.leader_of(group); },
           .submit = std::bind_front(&control::DirectoryClient::submit_within, &plane.directory)}),
      reconciler(
          plane.parts, [this](GroupId follower) { return replicator.progress_of(follower); },
          std::move(options.watch)),
      auditor(plane.parts, options.audit_every),
      growth(plane.parts, options.split_thresholds),
      compare_regions_every(options.compare_regions_every),
      coordinator({.world = storage.world,
                   .calls = storage.calls,
                   .host = *storage.host,
                   .partitions = *storage.partitions,
                   .clock = storage.clock,
                   .directory = directory_in(storage.knowledge),
                   .distance_share = options.distance_share,
                   .is_left_behind =
                       [&plane] { return plane.probes.is_left_behind(plane.directory.state()); }}),
      driver({storage.world, storage.clock, *storage.partitions, coordinator}),
      served({storage.world, driver.parts(), plane.directory, plane.probes,
              Databases(storage.world, storage.clock, plane.directory, plane.probes)}),
      service(storage.world, served) {}

Task<void> ReactorServices::list_orphans(Running& running) {
    outcome = std::unexpected(co_await orphans::run_worker(orphan_parts(running)));
    running.world.ask_to_stop();
}

void ReactorServices::start(world::Scope& actors, Running& running) {
    actors.spawn("replicator", replicator.run());
    actors.spawn("auditor", auditor.run());
    actors.spawn("anti_entropy", replicator.anti_entropy().run(compare_regions_every));
    actors.spawn("orphans", list_orphans(running));
    actors.spawn("transactions", driver.recover());
    actors.spawn("sagas", resume_sagas(running));
    actors.spawn("renames", follow_renames(running));
    actors.spawn("views", run_views(running));
    actors.spawn("reap", running.partitions.upkeep.reap());
    actors.spawn("trim", running.partitions.upkeep.trim());
    actors.spawn("growth", growth.run());
    actors.spawn("count", running.partitions.upkeep.count());
    actors.spawn("sum_up", running.partitions.upkeep.sum_up());
}

ControlPlane::ControlPlane(Knowledge& knowledge, ReactorStorage& reactor)
    : probes(reactor.world, *reactor.host, *reactor.partitions, reactor.clock, reactor.calls,
             knowledge.addresses),
      directory(reactor.world, *reactor.host, reactor.calls, reactor.clock, knowledge.copy,
                knowledge.addresses,
                [this](NodeId from, const control::Probe& probe) { probes.take(from, probe); }),
      parts{reactor.world,       *reactor.host, reactor.calls, reactor.clock,
            *reactor.partitions, directory,     probes},
      planner(reactor.world, *reactor.host, directory, probes),
      failovers(parts) {
    knowledge.probes = &probes;
    reactor.partitions->writes.set_sender_check(
        [this](NodeId from) { return probes.light().admit_write(from); });
}

void ControlPlane::start(world::Scope& actors, bool is_first) {
    if (!is_first) {
        actors.spawn("probes", probes.run(directory));
        return;
    }
    actors.spawn("planner", planner.run());
    actors.spawn("probes", probes.run(directory));
    actors.spawn("permission", directory.keep_current());
    actors.spawn("failovers", failovers.run());
}

}  // namespace distkv::node
