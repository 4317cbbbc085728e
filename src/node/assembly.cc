#include "node/assembly.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "clock/ceiling_file.h"
#include "control/directory_machine.h"
#include "control/hand_over.h"
#include "control/planner.h"
#include "directory/branch.h"
#include "http/routes/planet.h"
#include "node/announcement.h"
#include "node/cluster_routes.h"
#include "node/failover_routes.h"
#include "node/hang_watch.h"
#include "node/health_checks.h"
#include "node/joining.h"
#include "node/keyspace_routes.h"
#include "node/node_metrics.h"
#include "node/orphan_parts.h"
#include "node/orphan_routes.h"
#include "node/recovery_routes.h"
#include "node/redirect_clients.h"
#include "node/region_routes.h"
#include "node/served_cluster.h"
#include "node/served_regions.h"
#include "node/traffic.h"
#include "orphans/tend.h"
#include "partition/entry.h"
#include "replication/streams.h"
#include "time/duration_text.h"
#include "world/deadline.h"

namespace distkv::node {

using base::GroupId;
using base::NodeId;
using base::Result;
using multiraft::Host;
using world::Task;
using world::World;
using namespace std::chrono_literals;

namespace {

// The lowest layer of a node, which also holds the state of its groups.
struct Ground {
    Ground(World& its_world, std::unique_ptr<storage::Engine> engine,
           const AssemblyOptions& options)
        : world(its_world),
          level_known(options.enrolment.info.feature_level),
          store(its_world, std::move(engine), options.tier_bytes, level_known),
          copy(its_world),
          addresses(its_world, copy),
          switchboard(its_world),
          calls(its_world, switchboard) {}

    World& world;
    std::uint64_t level_known;
    partition::Store store;
    control::DirectoryCopy copy;
    control::AddressBook addresses;
    const control::Probes* probes = nullptr;  // Set later, by heed().
    world::Switchboard switchboard;
    peer::Calls calls;
    // Returns the latest stamp of that node that is believed.
    std::function<time::Hlc(NodeId)> latest_from = [](NodeId) { return time::kHlcMax; };

    [[nodiscard]] bool has_excuse(NodeId node, control::Excuse why) const {
        return probes != nullptr && probes->excuses_of(node).has(why);
    }

    multiraft::HostServices services(clock::DurableClock& clock) {
        return {
            .address_of = [this](GroupId group,
                                 raft::ReplicaId id) { return addresses.address_of(group, id); },
            .make_machine = [this](GroupId group,
                                   raft::ReplicaId) -> std::unique_ptr<multiraft::Machine> {
                if (group == control::kDirectoryGroup) {
                    return std::make_unique<control::DirectoryMachine>(world, "directory", copy,
                                                                       level_known);
                }
                return std::make_unique<partition::StoreMachine>(store, group);
            },
            .has_room =
                [this](GroupId group, world::Address at) {
                    return !has_excuse(at.node, group == control::kDirectoryGroup
                                                    ? control::Excuse::kDiskFull
                                                    : control::Excuse::kNoRoom);
                },
            .is_essential =
                [this](GroupId group, base::ByteView entry) {
                    return !has_excuse(world.node(), control::Excuse::kDiskFull) &&
                           (group == control::kDirectoryGroup || partition::is_steering(entry));
                },
            .close_time = [&clock] { return clock.stamp_now().value_or(time::Hlc{}); },
            .ceiling_max = [this](world::Address from) { return latest_from(from.node); },
            .fell_silent = [this](world::Address there) { calls.give_up(there); }};
    }

    coordinator::Coordinator::Parts coordinator_parts(Host& host, partition::Partitions& partitions,
                                                      clock::DurableClock& clock,
                                                      double distance_share) {
        return {.world = world,
                .calls = calls,
                .host = host,
                .partitions = partitions,
                .clock = clock,
                .directory = [this]() -> const directory::State& { return copy.state(); },
                .distance_share = distance_share};
    }

    partition::PartitionOptions partition_options() {
        return {.latest_from = [this](NodeId node) { return latest_from(node); },
                .feature_level = [this] { return std::min(level_known, copy.feature_level()); },
                .notified =
                    [this] {
                        return copy.state().contents().settings.text_of(model::kNotifiedSetting);
                    },
                .directory_permits =
                    [this](GroupId home, std::uint64_t epoch) {
                        return !switchboard.is_deaf() &&
                               copy.permits(home, epoch, world.mono_now());
                    }};
    }

    replication::Parts stream_parts(Host& host, partition::Partitions& partitions,
                                    const clock::DurableClock& clock) {
        return {.world = world,
                .calls = calls,
                .host = host,
                .store = store,
                .partitions = partitions,
                .clock = clock,
                .directory = [this]() -> const directory::State& { return copy.state(); },
                .leader_of = [this](GroupId group) { return probes->leader_of(group); }};
    }

    RegionWatch::Parts watch_parts(Host& host, const partition::Partitions& partitions,
                                   const replication::Streams& streams,
                                   const control::Failovers& failovers) {
        return {.world = world,
                .calls = calls,
                .host = host,
                .store = store,
                .partitions = partitions,
                .streams = streams,
                .copy = copy,
                .probes = *probes,
                .failovers = failovers};
    }

    void connect(Host& host) {
        calls.set_detour([&host](world::Address silent) { return host.detour_to(silent); });
        switchboard.connect(world::FrameFormat::kGroups,
                            [&host](const world::Frame& frame) { host.receive(frame); });
    }

    // The probes decide whose stamps are believed, and which groups have room.
    void heed(const control::Probes& said, partition::Partitions& partitions) {
        probes = &said;
        latest_from = [&said](NodeId node) { return said.clocks().latest_from(node); };
        partitions.writes.set_room([&](GroupId group) { return said.has_room(group, addresses); });
    }
};

// Returns text like ", and it does not hear node 2 (10.0.0.2:7400)": operators check that first.
std::string unheard(const Running& running) {
    std::string names;
    std::string here;
    for (const control::Seat& seat : running.directory.addresses().seats()) {
        if (seat.node == running.world.node()) {
            here = "; others look for this one at " + seat.endpoint;
        } else if (!running.probes.is_up(seat.node)) {
            names += (names.empty() ? ", and it does not hear node " : ", node ") +
                     to_string(seat.node) + " (" + seat.endpoint + ")";
        }
    }
    return names.empty() ? names : names + here;
}

// Says what is missing before this node can serve clients; empty if nothing. Partitions without a
// replica here are the concern of other nodes.
std::string waits_for(const Running& running) {
    const directory::State& directory = running.directory.state();
    const directory::Member* const member = directory.find(running.world.node());
    if (running.clock.asks()) {
        return "it has not compared its clock with those of enough other nodes yet";
    }
    if (member == nullptr) {
        return "this node does not know its cluster yet" + unheard(running);
    }
    const auto base = directory.keyspace_named(directory::kDefaultKeyspace);
    for (const auto& [group, branch] : directory.contents().branches) {
        // A keyspace that is being created concerns only the clients that write to it.
        const bool is_new = branch.reported_change == 0 && branch.keyspace != base;
        if (is_new || !directory::holds_any(branch, running.world.node())) {
            continue;
        }
        const NodeId leader = running.probes.leader_of(group);
        if (leader == NodeId{}) {
            return "nobody is known to lead partition " + to_string(group) + unheard(running);
        }
        const partition::StoreMachine* const here = running.store.find(group);
        if (leader == running.world.node() &&
            (here == nullptr || !here->now().state.is_decided())) {
            return "partition " + to_string(group) + " is only beginning";
        }
    }
    return "";
}

// Returns a warning for the operator about the clock or the network; empty if all is well.
std::string warning(const Running& running) {
    if (const auto error = running.probes.clocks().own_error()) {
        return "the clock of this node is off by " + time::to_text(*error) +
               ": it goes by that of the others, who lead instead where they can";
    }
    const std::vector<GroupId> here = running.host.groups();
    const auto leaderless = std::ranges::count_if(
        here, [&](GroupId group) { return running.probes.leader_of(group) == NodeId{}; });
    return leaderless == 0 ? ""
                           : std::to_string(leaderless) + " of the " + std::to_string(here.size()) +
                                 " groups with a replica here have no leader" + unheard(running);
}

Task<void> enrol(Running& running, control::EnrolmentOptions options, Result<void>& outcome) {
    control::Enrolment enrolment(running.world, running.host, running.clock, running.directory,
                                 std::move(options));
    outcome = co_await enrolment.run();
    if (!outcome) {
        running.world.ask_to_stop();  // The cluster refuses this node for good.
    }
}

// The servers for clients, each started only if it has an endpoint.
class Front {
public:
    Front(Running& running, RegionWatch& watch, const AssemblyOptions& options)
        : running_(running),
          regions_(running.world, running.coordinator, running.directory.copy(), running.probes),
          checks_(running.world, running.directory.copy(), running.probes, watch),
          resp_(running.service, options.resp),
          cluster_(running.service, options.cluster, resp::Clients::kWhoChooseNodes),
          http_(running.service, options.http,
                {.waits_for = [this] { return why_unhealthy(); },
                 .warning = [&running] { return warning(running); },
                 .add_metrics =
                     [&running, &watch](metrics::MetricsText& text) {
                         return write_metrics(running, watch, text);
                     }},
                routes(running, regions_, watch, options)) {
        running.served.set_networks(options.client_networks);
        running.service.set_process(options.process);
    }

    Task<Result<void>> start() {
        CO_TRY(co_await resp_.start());
        CO_TRY(co_await cluster_.start());
        co_return co_await http_.start();
    }
    Task<void> stop() {
        world::Scope all(running_.world.scheduler());
        all.spawn("stop_resp", resp_.stop());
        all.spawn("stop_cluster", cluster_.stop());
        all.spawn("stop_http", http_.stop());
        co_await all.join();
    }

    // Always empty once the node has served, whatever happens to other nodes: one death must not
    // take all nodes out of a load balancer.
    std::string waits_for() {
        const std::string missing = has_served_ ? "" : node::waits_for(running_);
        has_served_ = missing.empty();
        return missing;
    }

    void set_connections_max(std::size_t most) {
        resp_.set_connections_max(most);
        cluster_.set_connections_max(most);
        http_.set_connections_max(most);
    }
    [[nodiscard]] Ports ports() const {
        return {.peer = 0, .resp = resp_.port(), .http = http_.port(), .cluster = cluster_.port()};
    }

private:
    std::string why_unhealthy() {
        const std::string trouble = disk_trouble(running_.probes);
        return trouble.empty() ? waits_for() : trouble;
    }

    std::vector<http::HttpRoute> routes(Running& running, service::Regions& regions,
                                        RegionWatch& watch, const AssemblyOptions& options) {
        auto all = http::planet_routes(running.service, regions);
        const ClusterChange change(running.world, running.directory);
        std::ranges::move(cluster_routes(change, running.directory, running.probes),
                          std::back_inserter(all));
        all.push_back(join_route(running.directory, options.peers_speak_tls));
        std::ranges::move(keyspace_routes(change, {.world = running.world,
                                                   .clock = running.clock,
                                                   .directory = running.directory,
                                                   .probes = running.probes,
                                                   .coordinator = running.coordinator,
                                                   .watch = watch}),
                          std::back_inserter(all));
        std::ranges::move(region_routes(change, watch, running.probes), std::back_inserter(all));
        std::ranges::move(
            failover_routes({change, running.clock, running.failovers, watch, running.probes}),
            std::back_inserter(all));
        std::ranges::move(orphan_routes(orphan_parts(running)), std::back_inserter(all));
        all.push_back(meet_route(options.meeting, running.directory));
        all.push_back(traffic_route(running));
        std::ranges::move(checks_.routes(), std::back_inserter(all));
        std::ranges::move(recovery_routes(running, options.start_again), std::back_inserter(all));
        all.insert(all.end(), options.more_routes.begin(), options.more_routes.end());
        return all;
    }

    Running& running_;
    ServedRegions regions_;
    HealthChecks checks_;
    bool has_served_ = false;
    resp::RespServer resp_;
    resp::RespServer cluster_;
    http::HttpServer http_;
};

// Clients that can move do so first. Leaderships move next, so that clients of other nodes need not
// wait; the new leaders serve this node's own. Then the pending requests of clients and other nodes
// are answered. The groups are needed for all of that.
Task<void> leave(Running& running, peer::Calls& calls, Front& front, time::Duration farewell) {
    World& world = running.world;
    world::Scope meanwhile(world.scheduler());
    meanwhile.spawn("see_off", redirect_clients_when_drained(running));
    while (!world.stopping()) {
        co_await world.stop_signal().wait();
    }
    const auto how_far = [&running](GroupId group, raft::ReplicaId replica) {
        const auto at = running.directory.addresses().address_of(group, replica);
        return at && !running.probes.excuses_of(at->node).has(control::Excuse::kLeaves)
                   ? std::optional(running.host.round_trip(*at))
                   : std::nullopt;
    };
    world.log().info("leaving", {{"node", world.node()}});
    running.probes.excuse(control::Excuse::kLeaves, true);
    co_await redirect_clients_before_stop(running);
    const time::MonoTime due = world.mono_now() + farewell;
    co_await control::hand_over(world, running.host, how_far, std::min(due, world.mono_now() + 1s));
    co_await front.stop();
    const auto flushed =
        co_await world::with_deadline(world.scheduler(), due, running.store.flush());
    // A node that had not heard of the excuse may have handed a leadership back.
    const std::size_t led = co_await control::hand_over(world, running.host, how_far, due);
    static_cast<void>(co_await world::with_deadline(
        world.scheduler(), std::min(due, world.mono_now() + 1s), calls.finish()));
    static_cast<void>(co_await world::with_deadline(
        world.scheduler(), std::min(due, world.mono_now() + 1s), running.clock.stop_stamping()));
    world.log().info("left", {{"still_led", led}, {"flushed", flushed.has_value()}});
    running.host.end();
}

void tend(world::Scope& actors, Running& running) {
    actors.spawn("probes", running.probes.run(running.directory));
    actors.spawn("permission", running.directory.keep_current());
    actors.spawn("failovers", running.failovers.run());
    actors.spawn("room", running.room.run());
    actors.spawn("streams", running.streams.run());
    actors.spawn("auditor", running.auditor.run());
    actors.spawn("orphans", orphans::tend(orphan_parts(running)));
    actors.spawn("reap", running.partitions.upkeep.reap());
    actors.spawn("trim", running.partitions.upkeep.trim());
    actors.spawn("sum_up", running.partitions.upkeep.sum_up());
}

// Lets other nodes lead while this one is short of room, and publishes its disk use.
void tell_room(Running& running, Room now) {
    running.probes.excuse(control::Excuse::kNoRoom, now != Room::kEnough);
    running.probes.excuse(control::Excuse::kDiskFull,
                          now == Room::kNone && running.room.free_bytes() < kSteeringBytesMin);
    running.host.set_room(now != Room::kNone);
    running.probes.gossip().set_disk(
        {.used_bytes = running.store.engine().stats().disk_bytes + running.host.log().bytes(),
         .free_bytes = running.room.free_bytes(),
         .is_short = now != Room::kEnough});
}

control::FollowerPlaces places_in(const replication::Streams& streams) {
    return [&streams](GroupId follower) { return streams.progress_of(follower); };
}

Task<void> accompany(Running& running, const Companion& companion) {
    co_await companion(running);
}

}  // namespace

Task<Result<void>> run(World& world, AssemblyOptions options, Companion companion) {
    clock::CeilingFile file(world, "clock");
    const time::Hlc floor = CO_TRY(co_await file.load());
    clock::DurableClock clock(world, std::move(file), floor, options.leap_believed);
    co_await clock.catch_up();
    clock.ask_first();
    Ground ground(world, CO_TRY(co_await options.open_engine(world)), options);
    ground.addresses.learn(options.contacts);
    options.host.ends_with_world = false;
    const auto host = CO_TRY(co_await Host::open(world, options.host, ground.services(clock)));
    ground.connect(*host);

    partition::Partitions partitions(world, *host, ground.store, clock, ground.partition_options());
    control::Probes probes(world, *host, partitions, clock, ground.calls, ground.addresses);
    ground.heed(probes, partitions);
    control::DirectoryClient directory(
        world, *host, ground.calls, clock, ground.copy, ground.addresses,
        [&probes](NodeId from, const control::Probe& probe) { probes.take(from, probe); });
    replication::Streams streams(ground.stream_parts(*host, partitions, clock));
    control::Reconciler reconciler(world, *host, ground.store, partitions, directory, probes, clock,
                                   places_in(streams), std::move(options.watch));
    control::Planner planner(world, *host, directory, probes);
    control::Failovers failovers(
        {world, *host, ground.calls, clock, partitions, directory, probes});
    control::Auditor auditor(world, *host, ground.calls, partitions, directory,
                             options.audit_every);
    coordinator::Coordinator coordinator(
        ground.coordinator_parts(*host, partitions, clock, options.distance_share));

    RegionWatch watch(ground.watch_parts(*host, partitions, streams, failovers));
    ServedCluster served(world, clock, coordinator, directory, probes,
                         Databases(world, clock, directory, probes));
    resp::RespService service(world, served);
    std::function<void(Room)> tell;
    RoomWatch room(world, options.reserve_bytes, [&tell](Room now) { tell(now); });
    Running running{world,  clock,   ground.store, *host,   partitions,  directory,
                    probes, auditor, failovers,    streams, coordinator, service,
                    served, room,    ground.calls, {}};
    tell = [&running](Room now) { tell_room(running, now); };
    Front front(running, watch, options);
    CO_TRY(co_await front.start());
    running.set_connections_max = [&front](std::size_t most) { front.set_connections_max(most); };
    if (options.advertised) {
        options.enrolment.info.endpoints = options.advertised(front.ports());
    }

    Result<void> enrolled;
    const peer::Calls::Serving serving(ground.calls);
    world::Scope actors(world.scheduler());
    actors.spawn("clock", clock.keep());
    actors.spawn("frames", ground.switchboard.run());
    actors.spawn("hangs", watch_for_hangs(running, ground.switchboard));
    actors.spawn(
        "announcement",
        announce(world, [&front] { return front.waits_for(); }, options.enrolment.info.endpoints));
    actors.spawn("enrolment", enrol(running, std::move(options.enrolment), enrolled));
    actors.spawn("meeting", find_others(world, directory, std::move(options.meeting)));
    actors.spawn("reconciler", reconciler.run());
    actors.spawn("planner", planner.run());
    tend(actors, running);
    actors.spawn("leave", leave(running, ground.calls, front, options.farewell));
    if (companion) {
        actors.spawn("companion", accompany(running, companion));
    }
    CO_TRY(co_await host->run());
    co_return enrolled;
}

}  // namespace distkv::node
