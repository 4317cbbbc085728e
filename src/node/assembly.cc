#include "node/assembly.h"

#include <iterator>

#include "admin/keyspaces/new_keyspace.h"
#include "admin/routes/health_checks.h"
#include "admin/routes/routes.h"
#include "audit/routes.h"
#include "clock/ceiling_file.h"
#include "control/reconcile/hand_over.h"
#include "gateway/commands_route.h"
#include "gateway/coordination_calls.h"
#include "gateway/http_transactions.h"
#include "http/routes/planet.h"
#include "node/access/audit_file.h"
#include "node/access/users_copy.h"
#include "node/assembly/per_reactor.h"
#include "node/assembly/readiness.h"
#include "node/assembly/together.h"
#include "node/clients/redirect_clients.h"
#include "node/clients/served_cluster.h"
#include "node/explain/requests.h"
#include "node/hang_watch.h"
#include "node/joining/invitations.h"
#include "node/joining/joining.h"
#include "node/node_metrics.h"
#include "node/places/places.h"
#include "node/recovery/recovery.h"
#include "node/staleness.h"
#include "node/views/views.h"
#include "node/vitals/vitals.h"
#include "world/deadline.h"

namespace distkv::node {

namespace {

// The hybrid clock follows a forward jump of the wall clock at once only up to this size.
constexpr Duration kLeapBelieved = 500ms;

constexpr Duration kReadClockBoundEvery = 2s;

std::optional<std::string> parked_library(Running& running) {
    const auto& parked = running.service.libraries().parked();
    return parked.empty() ? std::nullopt : std::optional(parked.begin()->first);
}

Task<void> enrol(Running& running, control::EnrolmentOptions options, Result<void>& outcome) {
    control::Enrolment enrolment(running.world, running.host, running.clock, running.directory,
                                 std::move(options));
    while ((outcome = co_await enrolment.run())) {
        co_await enrolment.await_loss();
    }
    running.world.ask_to_stop();  // The cluster refuses this node for good.
}

std::optional<std::string> http_address_of(const Running& running, NodeId node) {
    const directory::Member* const member = running.directory.state().find(node);
    if (member == nullptr || member->is_removed()) {
        return std::nullopt;
    }
    return member->info.endpoints.http;
}

// The servers for clients, each started only if it has an endpoint.
class Front {
public:
    Front(Running& running, admin::RegionWatch& watch, audit::Notary& notary,
          const AssemblyOptions& options)
        : running_(running),
          notary_(notary),
          secrets_(
              {running.world, running.directory, running.probes, running.calls, running.service},
              options.admission),
          requests_(running, options.distance_share),
          staleness_(running),
          vitals_(running, staleness_, options.tls),
          regions_(running.served),
          checks_(running.world, running.directory.copy(), running.probes, watch),
          transactions_(running.service,
                        [&running](NodeId node) { return http_address_of(running, node); }),
          resp_(running.service, options.resp),
          cluster_(running.service, options.cluster, resp::Clients::kClusterAware),
          http_(running.service, options.http,
                {.waits_for = [this] { return why_unhealthy(); },
                 .warning = [&running, tls = options.tls] { return warning(running, tls); },
                 .add_metrics =
                     std::bind_front(&Front::write_metrics, this, std::ref(watch), options.tls)},
                routes(running, regions_, watch, options)) {
        running.probes.light().set_refuses(options.refuses_faster_than_light);
        running.set_connections_max = [this](std::size_t most) { set_connections_max(most); };
        running.served.topology().set_networks(options.client_networks);
        running.served.recorder().set_options(options.trace);
        running.service.set_process(options.process);
        running.service.await_other_nodes =
            std::bind_front(&admin::RegionWatch::await_directory_everywhere, &watch);
        running.service.users().limits = options.client_limits;
        if (options.own_hosts) {
            running.service.set_own_hosts(*options.own_hosts);
        }
    }

    // Other reactors pass the ports on which the first one listens. The first passes zeros.
    Task<Result<void>> start(Ports ports) {
        CO_TRY(co_await resp_.start(ports.resp));
        CO_TRY(co_await cluster_.start(ports.cluster));
        co_return co_await http_.start();
    }
    void begin_sampling(world::Scope& actors) {
        actors.spawn("staleness", staleness_.run());
        actors.spawn("vitals", vitals_.run());
        actors.spawn("events", events_.run());
    }
    Task<void> stop() {
        world::Scope all(running_.world.scheduler());
        all.spawn("stop_resp", resp_.stop());
        all.spawn("stop_cluster", cluster_.stop());
        all.spawn("stop_http", http_.stop());
        co_await all.join();
    }

    // Says what the node lacks before it can serve. Once it has been ready, the answer stays empty
    // whatever happens to other nodes: otherwise the death of one node could make a load balancer
    // remove all of them.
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
    [[nodiscard]] SecretsKeeper& secrets() { return secrets_; }
    [[nodiscard]] Requests& requests() { return requests_; }
    [[nodiscard]] Ports ports() const {
        return {.peer = 0, .resp = resp_.port(), .http = http_.port(), .cluster = cluster_.port()};
    }

private:
    Task<void> write_metrics(admin::RegionWatch& watch, admin::TlsFacts tls,
                             metrics::MetricsText& text) {
        transactions_.write_metrics(text);
        write_secrets(running_, tls, text);
        co_await write_node_metrics(running_, watch, text);
        co_await write_own_metrics(text);
        const auto of_other = [](Front& there) -> Task<Result<metrics::MetricsText>> {
            metrics::MetricsText its;
            if (!there.running_.world.is_first_reactor()) {
                service::write_metrics(there.running_.service.counters(), {}, its);
                co_await there.write_own_metrics(its);
            }
            co_return its;
        };
        // A counter that lacked the share of one reactor would drop, and Prometheus would take that
        // for a reset. So the timeout is long.
        const auto each = co_await reactors_.ask_all(of_other, time::kDefaultTimeout);
        std::ranges::for_each(each, [&text](const auto& its) { text.add(its); });
    }

    Task<void> write_own_metrics(metrics::MetricsText& text) {
        requests_.write_metrics(text);
        write_signing(running_, notary_, text);
        staleness_.write_metrics(text);
        write_places(running_, text);
        return write_reactor_metrics(running_, text);
    }

    std::string why_unhealthy() {
        for (const std::string& why :
             {why_closed(running_), admin::disk_trouble(running_.probes),
              admin::outdated_region(running_.directory.state(), running_.probes)}) {
            if (!why.empty()) {
                return why;
            }
        }
        return waits_for();
    }

    std::vector<http::HttpRoute> routes(Running& running, service::Regions& regions,
                                        admin::RegionWatch& watch, const AssemblyOptions& options) {
        auto all = http::planet_routes(running.service, regions);
        all.push_back(gateway::commands_route(running.service));
        std::ranges::move(transactions_.routes(), std::back_inserter(all));
        std::ranges::move(gateway::coordination_routes(running.service), std::back_inserter(all));
        const admin::Parts parts{running.world,
                                 running.clock,
                                 running.directory,
                                 running.probes,
                                 running.failovers,
                                 running.coordinator,
                                 running.service,
                                 watch,
                                 orphan_parts(running),
                                 options.tls,
                                 [&running] { return why_closed(running); },
                                 [&running] { return parked_library(running); }};
        std::ranges::move(admin::routes(parts), std::back_inserter(all));
        std::ranges::move(audit::routes(parts, notary_), std::back_inserter(all));
        all.append_range(join_routes({secrets_, options.tls}));
        all.append_range(secrets_routes(secrets_));
        all.push_back(requests_.route());
        all.push_back(meet_route(options.meeting, secrets_));
        std::ranges::move(view_routes(running, watch), std::back_inserter(all));
        std::ranges::move(checks_.routes(), std::back_inserter(all));
        std::ranges::move(recovery_routes(running, options.start_again), std::back_inserter(all));
        std::ranges::move(vitals_.routes(), std::back_inserter(all));
        events_.add_to(all);
        all.insert(all.end(), options.more_routes.begin(), options.more_routes.end());
        return all;
    }

    Running& running_;
    audit::Notary& notary_;
    SecretsKeeper secrets_;
    Requests requests_;
    StalenessWatch staleness_;
    Vitals vitals_;
    EventNotes events_{running_};
    ServedRegions regions_;
    admin::HealthChecks checks_;
    bool has_served_ = false;
    gateway::HttpTransactions transactions_;
    resp::RespServer resp_;
    resp::RespServer cluster_;
    http::HttpServer http_;
    world::Counterparts<Front> reactors_{running_.world, *this};
};

// Waits until the node is asked to stop, and then shuts it down without failing requests. Clients
// that can move to another node do so first. Leaderships move next, so that the clients of other
// nodes need not wait for elections. Then the pending requests of clients and other nodes are
// answered. All these steps need the Raft groups, so the host ends last.
Task<void> leave(Running& running, Together& together, Front& front, admin::RegionWatch& watch,
                 Duration shutdown_grace) {
    World& world = running.world;
    world::Scope meanwhile(world.scheduler());
    meanwhile.spawn("see_off", redirect_clients_when_drained(running));
    meanwhile.spawn("ledger", keep_ledger(running, watch));
    while (!world.stopping()) {
        co_await world.stop_signal().wait();
    }
    const auto how_far = [&running](GroupId group, raft::ReplicaId replica) {
        const auto at = running.directory.addresses().address_of(group, replica);
        return at && !running.probes.conditions_of(at->node).has(control::Condition::kStopping)
                   ? std::optional(running.host.round_trip(*at))
                   : std::nullopt;
    };
    stop_other_reactors(world);
    world.log().info("leaving", {{"node", world.node()}});
    running.probes.set_condition(control::Condition::kStopping, true);
    co_await redirect_clients_before_stop(running);
    co_await running.partitions.replicas.wind_down(running.host.groups());
    const MonoTime due = world.mono_now() + shutdown_grace;
    co_await control::hand_over(world, running.host, how_far, std::min(due, world.mono_now() + 1s));
    co_await front.stop();
    meanwhile.cancel();
    co_await save_ledger(running, watch, std::min(due, world.mono_now() + 1s));
    co_await together.await_last_client(due);
    const auto flushed =
        co_await world::with_deadline(world.scheduler(), due, running.store.flush());
    // A node that had not heard that this one stops may have handed a leadership back.
    const std::size_t led = co_await control::hand_over(world, running.host, how_far, due);
    static_cast<void>(co_await world::with_deadline(
        world.scheduler(), std::min(due, world.mono_now() + 1s), running.calls.finish()));
    static_cast<void>(co_await world::with_deadline(
        world.scheduler(), std::min(due, world.mono_now() + 1s), running.clock.stop_stamping()));
    world.log().info("left", {{"still_led", led}, {"flushed", flushed.has_value()}});
    running.host.end();
}

// Passes on the result of a check of the disk. The conditions that it sets make other nodes take
// over the leaderships while this one is short of space.
void tell_room(Running& running, world::Tally& used_by_all, std::uint64_t& used, Room now) {
    const std::uint64_t before =
        std::exchange(used, running.store.engine().stats().disk_bytes + running.host.log().bytes());
    running.probes.set_condition(control::Condition::kDiskLow, now != Room::kEnough);
    running.probes.set_condition(
        control::Condition::kDiskFull,
        now == Room::kNone && running.room.free_bytes() < kSteeringBytesMin);
    running.host.set_room(now != Room::kNone);
    running.probes.gossip().set_disk({.used_bytes = used_by_all.add(used - before),
                                      .free_bytes = running.room.free_bytes(),
                                      .is_short = now != Room::kEnough});
}

Task<void> keep_clock_bound(Running& running, ReadClockBound read) {
    for (;; co_await running.world.sleep_for(kReadClockBoundEvery)) {
        co_await running.clock.read_bound(read(running.world));
        running.probes.gossip().set_lacks_clock_bound(!running.clock.epsilon());
    }
}

Task<void> start_access(Running& running, world::Scope& actors, const AssemblyOptions& options) {
    World& world = running.world;
    service::Users& users = running.service.users();
    if (options.keeps_users) {
        co_await load_users(world, users);
    }
    actors.spawn("follow_users", follow_users(world.node(), running.directory.copy(), users));
    if (options.keeps_users && world.is_first_reactor()) {
        actors.spawn("save_users", save_users(world, running.directory.copy(), users));
        actors.spawn("ask_for_users",
                     ask_for_users(world, running.directory, running.probes, users));
        actors.spawn("audit_file",
                     write_audit_file(world, running.service.audit(), options.audit_receiver));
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

// Starts what only the first reactor does.
void enter_cluster(Running& running, world::Scope& actors, Front& front, AssemblyOptions& options,
                   Result<void>& enrolled) {
    World& world = running.world;
    directory::MemberInfo& info = options.enrolment.info;
    if (options.advertised) {
        info.endpoints = options.advertised(front.ports());
    }
    if (info.reactors < world.reactor_count()) {
        actors.spawn("retire_reactors", retire_reactors(running, info.reactors));
    }
    actors.spawn("announcement",
                 announce(world, [&front] { return front.waits_for(); }, info.endpoints));
    actors.spawn("enrolment", enrol(running, options.enrolment, enrolled));
    actors.spawn("meeting", find_others(front.secrets(), options.meeting));
    actors.spawn("secrets", front.secrets().run());
}

Task<Result<void>> run_reactor(World& world, AssemblyOptions options, Companion companion) {
    clock::CeilingFile file(world, world::folder_of(world.reactor()) + "clock");
    const Hlc floor = CO_TRY(co_await file.load());
    clock::DurableClock clock(world, std::move(file), floor, kLeapBelieved);
    Knowledge knowledge(world);
    auto engine = CO_TRY(co_await options.open_engine(world));
    ReactorStorage storage{world, clock, knowledge, {world, std::move(engine), options.pool_bytes}};
    CO_TRY(co_await storage.open(options));
    // Opening the storage takes no timestamps, so it can run first and use up part of this wait.
    co_await clock.catch_up();
    clock.ask_first();
    ControlPlane plane(knowledge, storage);
    ReactorServices services(storage, plane, options);

    admin::RegionWatch watch(
        {world, storage.calls, *storage.host, storage.store, *storage.partitions,
         services.replicator, services.auditor, knowledge.copy, plane.probes, plane.failovers,
         services.coordinator.heat(), services.coordinator.border(), services.service.sagas()});
    std::function<void(Room)> tell;
    RoomWatch room(world, options.reserve_bytes, [&tell](Room now) { tell(now); });
    Running running = parts_of(storage, plane, services, room);
    tell =
        std::bind_front(tell_room, std::ref(running), world.shared_tally("disk"), std::uint64_t{0});
    audit::Notary notary(
        {world, storage.calls, *storage.partitions, knowledge.copy, plane.probes, services.served});
    Front front(running, watch, notary, options);
    world::Scope access(world.scheduler());
    co_await start_access(running, access, options);
    serve_users(world, storage.switchboard, services.service.users());
    Together together(running);
    if (!co_await together.await_start()) {
        co_return Result<void>();
    }
    CO_TRY(co_await front.start(together.ports()));

    Result<void> enrolled;
    const peer::Calls::Serving serving(storage.calls);
    world::Scope actors(world.scheduler());
    actors.spawn("clock", clock.keep());
    if (options.read_clock_bound) {
        actors.spawn("clock_bound", keep_clock_bound(running, options.read_clock_bound));
    }
    actors.spawn("frames", storage.switchboard.run());
    actors.spawn("hangs", watch_for_hangs(running, storage.switchboard));
    if (world.is_first_reactor()) {
        together.start_others(front.ports());
        enter_cluster(running, actors, front, options, enrolled);
    }
    actors.spawn("reconciler", services.reconciler.run());
    plane.start(actors, world.is_first_reactor());
    actors.spawn("room", room.run());
    actors.spawn("requests", front.requests().run());
    services.start(actors, running);
    front.begin_sampling(actors);
    actors.spawn("places", keep_places(running, watch));
    if (options.keeps_users) {  // Only such a node has a key.
        actors.spawn("notary", notary.run());
    }
    actors.spawn("leave", leave(running, together, front, watch, options.shutdown_grace));
    if (companion) {
        actors.spawn("companion", accompany(running, companion));
    }
    CO_TRY(co_await storage.host->run());
    co_return services.outcome ? enrolled : services.outcome;
}

}  // namespace

Task<Result<void>> run(World& world, AssemblyOptions options, Companion companion) {
    if (!world.is_first_reactor()) {
        options.http.endpoint.clear();
    }
    const directory::Incarnation owner = options.enrolment.incarnation;
    return run_together(world, owner, run_reactor(world, std::move(options), std::move(companion)));
}

orphans::Parts orphan_parts(Running& running) {
    return {.world = running.world,
            .calls = running.calls,
            .host = running.host,
            .store = running.store,
            .partitions = running.partitions,
            .clock = running.clock,
            .directory = running.directory,
            .probes = running.probes,
            .coordinator = running.coordinator,
            .plan = [&running](const directory::Keyspace& like) {
                return admin::planned({.name = like.name,
                                       .partitions = 1,
                                       .replication = like.replication_factor,
                                       .regions = like.regions},
                                      running.clock, running.directory.state(), running.probes);
            }};
}

}  // namespace distkv::node
