#include "node/assembly.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "admin/routes/health_checks.h"
#include "admin/routes/routes.h"
#include "audit/routes.h"
#include "base/format.h"
#include "clock/ceiling_file.h"
#include "control/reconcile/hand_over.h"
#include "directory/branch.h"
#include "http/routes/planet.h"
#include "node/access/audit_file.h"
#include "node/access/users_copy.h"
#include "node/announcement.h"
#include "node/assembly/per_reactor.h"
#include "node/clients/commands_route.h"
#include "node/clients/coordination_routes.h"
#include "node/clients/http_transactions.h"
#include "node/clients/redirect_clients.h"
#include "node/clients/served_regions.h"
#include "node/explain/requests.h"
#include "node/hang_watch.h"
#include "node/joining/joining.h"
#include "node/node_metrics.h"
#include "node/orphan_parts.h"
#include "node/places/places.h"
#include "node/recovery/routes.h"
#include "node/staleness.h"
#include "node/views/routes.h"
#include "time/duration_text.h"
#include "world/deadline.h"

namespace distkv::node {

using base::GroupId;
using base::NodeId;
using base::Result;
using world::Task;
using world::World;
using namespace std::chrono_literals;

namespace {

// Forward jumps of the wall clock up to this are believed at once.
constexpr time::Duration kLeapBelieved = 500ms;

constexpr time::Duration kReadClockBoundEvery = 2s;

// Returns text like ", and it cannot reach node 2 (10.0.0.2:7400)": operators check that first.
std::string unheard(const Running& running) {
    std::string names;
    std::string here;
    for (const control::Seat& seat : running.directory.addresses().seats()) {
        if (seat.node == running.world.node()) {
            here = "; peers expect this node at " + seat.endpoint;
        } else if (!running.probes.is_up(seat.node)) {
            names +=
                fmt::format("{}{} ({})", names.empty() ? ", and it cannot reach node " : ", node ",
                            seat.node, seat.endpoint);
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
        return "it has not checked its clock against enough peers yet";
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
            return fmt::format("partition {} has no known leader{}", group, unheard(running));
        }
        const partition::StoreMachine* const here = running.store.find(group);
        if (leader == running.world.node() &&
            (here == nullptr || !here->now().state.is_decided())) {
            return "partition " + to_string(group) + " is still starting";
        }
    }
    return "";
}

// Returns a warning for the operator about TLS, the clock or the network; empty if all is well.
std::string warning(const Running& running, const admin::TlsFacts& tls) {
    if (const std::string expiry = tls.warning(running.world.wall_now()); !expiry.empty()) {
        return "a " + expiry;
    }
    if (const auto error = running.probes.clocks().own_error()) {
        return fmt::format(
            "the clock of this node is off by {}: it uses the cluster's time, and other nodes lead "
            "where they can",
            time::to_text(*error));
    }
    const std::vector<GroupId> here = running.host.groups();
    const auto leaderless = std::ranges::count_if(
        here, [&](GroupId group) { return running.probes.leader_of(group) == NodeId{}; });
    return leaderless == 0 ? ""
                           : fmt::format("{} of the {} groups on this node have no leader{}",
                                         leaderless, here.size(), unheard(running));
}

Task<void> enrol(Running& running, control::EnrolmentOptions options, Result<void>& outcome) {
    control::Enrolment enrolment(running.world, running.host, running.clock, running.directory,
                                 std::move(options));
    outcome = co_await enrolment.run();
    if (!outcome) {
        running.world.ask_to_stop();  // The cluster refuses this node for good.
    }
}

std::optional<std::string> http_address_of(const Running& running, NodeId node) {
    const auto& members = running.directory.state().contents().members;
    const auto found = members.find(node);
    if (found == members.end() || found->second.is_removed()) {
        return std::nullopt;
    }
    return found->second.info.endpoints.http;
}

// The servers for clients, each started only if it has an endpoint.
class Front {
public:
    Front(Running& running, admin::RegionWatch& watch, audit::Notary& notary,
          const AssemblyOptions& options)
        : running_(running),
          notary_(notary),
          requests_(running, options.distance_share),
          staleness_(running),
          regions_(running.world, running.coordinator, running.directory.copy(), running.probes),
          checks_(running.world, running.directory.copy(), running.probes, watch),
          transactions_(running.service,
                        [&running](NodeId node) { return http_address_of(running, node); }),
          resp_(running.service, options.resp),
          cluster_(running.service, options.cluster, resp::Clients::kClusterAware),
          http_(running.service, options.http,
                {.waits_for = [this] { return why_unhealthy(); },
                 .warning = [&running, tls = options.tls] { return warning(running, tls); },
                 .add_metrics =
                     [this, &running, &watch, tls = options.tls](metrics::MetricsText& text) {
                         transactions_.write_metrics(text);
                         requests_.write_metrics(text);
                         write_expiry(tls, text);
                         write_signing(running, notary_, text);
                         staleness_.write_metrics(text);
                         write_places(running, text);
                         return write_metrics(running, watch, text);
                     }},
                routes(running, regions_, watch, options)) {
        running.probes.light().set_refuses(options.refuses_faster_than_light);
        running.served.set_networks(options.client_networks);
        running.served.recorder().set_options(options.trace);
        running.service.set_process(options.process);
        running.service.set_await_other_nodes(
            std::bind_front(&admin::RegionWatch::await_directory_everywhere, &watch));
        running.service.users().limits = options.client_limits;
        if (options.own_hosts) {
            running.service.set_own_hosts(*options.own_hosts);
        }
    }

    Task<Result<void>> start() {
        CO_TRY(co_await resp_.start());
        CO_TRY(co_await cluster_.start());
        co_return co_await http_.start();
    }
    Task<void> sample_staleness() { return staleness_.run(); }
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
    [[nodiscard]] Requests& requests() { return requests_; }
    [[nodiscard]] Ports ports() const {
        return {.peer = 0, .resp = resp_.port(), .http = http_.port(), .cluster = cluster_.port()};
    }

private:
    std::string why_unhealthy() {
        const std::string trouble = admin::disk_trouble(running_.probes);
        return trouble.empty() ? waits_for() : trouble;
    }

    std::vector<http::HttpRoute> routes(Running& running, service::Regions& regions,
                                        admin::RegionWatch& watch, const AssemblyOptions& options) {
        auto all = http::planet_routes(running.service, regions);
        all.push_back(commands_route(running.service));
        std::ranges::move(transactions_.routes(), std::back_inserter(all));
        std::ranges::move(coordination_routes(running.service), std::back_inserter(all));
        const admin::Parts parts{
            running.world,         running.clock,       running.directory, running.probes,
            running.failovers,     running.coordinator, running.service,   watch,
            orphan_parts(running), options.tls};
        std::ranges::move(admin::routes(parts), std::back_inserter(all));
        std::ranges::move(audit::routes(parts, notary_), std::back_inserter(all));
        std::ranges::move(join_routes({running.world, running.directory, running.service,
                                       options.admission, options.tls}),
                          std::back_inserter(all));
        all.push_back(requests_.route());
        all.push_back(meet_route(options.meeting, running.directory));
        std::ranges::move(view_routes(running, watch), std::back_inserter(all));
        std::ranges::move(checks_.routes(), std::back_inserter(all));
        std::ranges::move(recovery_routes(running, options.start_again), std::back_inserter(all));
        all.insert(all.end(), options.more_routes.begin(), options.more_routes.end());
        return all;
    }

    Running& running_;
    audit::Notary& notary_;
    Requests requests_;
    StalenessWatch staleness_;
    ServedRegions regions_;
    admin::HealthChecks checks_;
    bool has_served_ = false;
    HttpTransactions transactions_;
    resp::RespServer resp_;
    resp::RespServer cluster_;
    http::HttpServer http_;
};

// Clients that can move do so first. Leaderships move next, so that clients of other nodes need not
// wait; the new leaders serve this node's own. Then the pending requests of clients and other nodes
// are answered. The groups are needed for all of that.
Task<void> leave(Running& running, peer::Calls& calls, Front& front,
                 time::Duration shutdown_grace) {
    World& world = running.world;
    world::Scope meanwhile(world.scheduler());
    meanwhile.spawn("see_off", redirect_clients_when_drained(running));
    while (!world.stopping()) {
        co_await world.stop_signal().wait();
    }
    const auto how_far = [&running](GroupId group, raft::ReplicaId replica) {
        const auto at = running.directory.addresses().address_of(group, replica);
        return at && !running.probes.conditions_of(at->node).has(control::Condition::kStopping)
                   ? std::optional(running.host.round_trip(*at))
                   : std::nullopt;
    };
    world.log().info("leaving", {{"node", world.node()}});
    running.probes.set_condition(control::Condition::kStopping, true);
    co_await redirect_clients_before_stop(running);
    const time::MonoTime due = world.mono_now() + shutdown_grace;
    co_await control::hand_over(world, running.host, how_far, std::min(due, world.mono_now() + 1s));
    co_await front.stop();
    const auto flushed =
        co_await world::with_deadline(world.scheduler(), due, running.store.flush());
    // A node that had not heard that this one stops may have handed a leadership back.
    const std::size_t led = co_await control::hand_over(world, running.host, how_far, due);
    static_cast<void>(co_await world::with_deadline(
        world.scheduler(), std::min(due, world.mono_now() + 1s), calls.finish()));
    static_cast<void>(co_await world::with_deadline(
        world.scheduler(), std::min(due, world.mono_now() + 1s), running.clock.stop_stamping()));
    world.log().info("left", {{"still_led", led}, {"flushed", flushed.has_value()}});
    running.host.end();
}

// Lets other nodes lead while this one is short of room, and publishes its disk use.
void tell_room(Running& running, Room now) {
    running.probes.set_condition(control::Condition::kDiskLow, now != Room::kEnough);
    running.probes.set_condition(
        control::Condition::kDiskFull,
        now == Room::kNone && running.room.free_bytes() < kSteeringBytesMin);
    running.host.set_room(now != Room::kNone);
    running.probes.gossip().set_disk(
        {.used_bytes = running.store.engine().stats().disk_bytes + running.host.log().bytes(),
         .free_bytes = running.room.free_bytes(),
         .is_short = now != Room::kEnough});
}

Task<void> keep_clock_bound(Running& running, ReadClockBound read) {
    for (;; co_await running.world.sleep_for(kReadClockBoundEvery)) {
        co_await running.clock.read_bound(read(running.world));
        running.probes.gossip().set_lacks_clock_bound(!running.clock.epsilon());
    }
}

Task<void> start_access(Running& running, world::Scope& actors, bool keeps_users) {
    World& world = running.world;
    service::Users& users = running.service.users();
    if (keeps_users) {
        co_await load_users(world, users);
    }
    actors.spawn("follow_users", follow_users(world.node(), running.directory.copy(), users));
    if (keeps_users) {
        actors.spawn("save_users", save_users(world, running.directory.copy(), users));
        actors.spawn("ask_for_users",
                     ask_for_users(world, running.probes, running.directory.addresses(), users));
        actors.spawn("audit_file", write_audit_file(world, running.service.audit()));
    }
}

Running parts_of(ReactorStorage& storage, ControlPlane& plane, ReactorServices& services,
                 RoomWatch& room) {
    return {storage.world,
            storage.clock,
            storage.store,
            *storage.host,
            *storage.partitions,
            plane.directory,
            plane.probes,
            services.auditor,
            plane.failovers,
            services.replicator,
            services.coordinator,
            services.driver,
            services.service,
            services.served,
            room,
            storage.calls,
            {}};
}

Task<void> accompany(Running& running, const Companion& companion) {
    co_await companion(running);
}

}  // namespace

Task<Result<void>> run(World& world, AssemblyOptions options, Companion companion) {
    clock::CeilingFile file(world, "clock");
    const time::Hlc floor = CO_TRY(co_await file.load());
    clock::DurableClock clock(world, std::move(file), floor, kLeapBelieved);
    Bulletin bulletin(world);
    auto engine = CO_TRY(co_await options.open_engine(world));
    ReactorStorage storage{world, clock, bulletin, {world, std::move(engine), options.tier_bytes}};
    bulletin.addresses.learn(options.contacts);
    options.host.ends_with_world = false;
    options.host.urgent_group = control::kDirectoryGroup;
    CO_TRY(co_await storage.open(options));
    co_await clock.catch_up();  // Opening stamps nothing, and has used up some of this wait.
    clock.ask_first();
    ControlPlane plane(bulletin, storage);
    ReactorServices services(storage, plane, options);

    admin::RegionWatch watch({world, storage.calls, *storage.host, storage.store,
                              *storage.partitions, services.replicator, bulletin.copy, plane.probes,
                              plane.failovers, services.coordinator.heat(),
                              services.coordinator.border()});
    std::function<void(Room)> tell;
    RoomWatch room(world, options.reserve_bytes, [&tell](Room now) { tell(now); });
    Running running = parts_of(storage, plane, services, room);
    tell = [&running](Room now) { tell_room(running, now); };
    audit::Notary notary(
        {world, storage.calls, *storage.partitions, bulletin.copy, plane.probes, services.served});
    Front front(running, watch, notary, options);
    world::Scope access(world.scheduler());
    co_await start_access(running, access, options.keeps_users);
    serve_users(world, storage.switchboard, services.service.users());
    CO_TRY(co_await front.start());
    running.set_connections_max = [&front](std::size_t most) { front.set_connections_max(most); };
    if (options.advertised) {
        options.enrolment.info.endpoints = options.advertised(front.ports());
    }

    Result<void> enrolled;
    const peer::Calls::Serving serving(storage.calls);
    world::Scope actors(world.scheduler());
    actors.spawn("clock", clock.keep());
    if (options.read_clock_bound) {
        actors.spawn("clock_bound", keep_clock_bound(running, options.read_clock_bound));
    }
    actors.spawn("frames", storage.switchboard.run());
    actors.spawn("hangs", watch_for_hangs(running, storage.switchboard));
    actors.spawn(
        "announcement",
        announce(world, [&front] { return front.waits_for(); }, options.enrolment.info.endpoints));
    actors.spawn("enrolment", enrol(running, std::move(options.enrolment), enrolled));
    actors.spawn("meeting", find_others(world, plane.directory, std::move(options.meeting)));
    actors.spawn("reconciler", services.reconciler.run());
    plane.start(actors);
    actors.spawn("room", room.run());
    actors.spawn("requests", front.requests().run());
    services.start(actors, running);
    actors.spawn("staleness", front.sample_staleness());
    actors.spawn("places", keep_places(running, watch));
    if (options.keeps_users) {  // Only such a node has a key.
        actors.spawn("notary", notary.run());
    }
    actors.spawn("leave", leave(running, storage.calls, front, options.shutdown_grace));
    if (companion) {
        actors.spawn("companion", accompany(running, companion));
    }
    CO_TRY(co_await storage.host->run());
    co_return enrolled;
}

}  // namespace distkv::node
