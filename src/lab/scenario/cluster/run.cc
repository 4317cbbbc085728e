#include "scenario/cluster_planet.h"

#include "base/check.h"
#include "scenario/engine.h"

namespace distkv::scenario {

using base::GroupId;
using base::NodeId;
using world::Task;
using world::World;
using namespace std::chrono_literals;

namespace {

constexpr std::uint64_t kPartitions = 8;
constexpr std::size_t kClientMachines = 2;
constexpr time::Duration kRestartServerAfter = 200ms;
constexpr std::uint64_t kClients = 4;     // Per machine.
constexpr std::uint64_t kTravellers = 3;  // Per machine, if the keyspace has branches.
constexpr time::Duration kPoll = 100ms;
constexpr time::Duration kQuietBefore = 15s;  // No writes for this long before the end.

}  // namespace

ClusterPlanet::ClusterPlanet(const ClusterRun& run)
    : run_(run),
      rng_(base::Rng(run.seed).fork("cluster")),
      users_(users_options()),
      travellers_({.endpoints = endpoints(),
                   .now = [this] { return now(); },
                   .is_quiet = [this] { return is_quiet(); },
                   .homes_fail = run.disasters}),
      applications_({.endpoints = endpoints(),
                     .now = [this] { return time::Duration(now()); },
                     .quiet_from = run.length - kQuietBefore}) {
    CHECK(run.nodes >= 1 &&
          run.nodes <= kClusterNodesMax * std::max<std::size_t>(run.regions.size(), 1));
    CHECK(!run.branches || (run.regions.size() > 1 && run.nodes % run.regions.size() == 0));
    would_block_ppm_ = rng_.below(2) == 0 ? 0 : 100'000;
    stall_ppm_ = rng_.below(2) == 0 ? 0 : 20'000;
    CHECK(run.branches || !run.disasters);
    if (replaces_a_node()) {
        leaver_ = {1 + rng_.below(run.nodes)};
        leaver_dies_ = rng_.below(2) == 0 && replicas_wanted() > 1;
        spoiled_ = {1 + (leaver_.value + rng_.below(run.nodes - 1)) % run.nodes};  // Another one.
        // The log rots only if no node dies. Rot may cost one of three replicas before anybody
        // notices.
        rots_ =
            !run.calm && !leaver_dies_ && replicas_wanted() > 1 && rng_.fork("rot").below(2) == 0;
    }
}

void ClusterPlanet::settle_on(sim::Planet& planet) {
    planet_ = &planet;
    if (run_.upgrades) {
        plan_upgrades();
    }
    if (run_.disasters) {
        plan_disasters();
        plan_loss();
    }
}

std::vector<sim::Site> ClusterPlanet::sites() const {
    std::vector<sim::Site> sites = sites_in(run_.regions, servers() + kClientMachines);
    for (std::size_t i = run_.nodes; run_.branches && i < servers(); ++i) {
        // A joining node stands in the same place as a leaving one, so that it can replace it.
        sites[i].place = sites[stands_like({i + 1}).value - 1].place;
    }
    return sites;
}

std::int64_t ClusterPlanet::now() const {
    return planet_->stage().now().time_since_epoch().count();
}

bool ClusterPlanet::is_quiet() const {
    return now() > (run_.length - kQuietBefore).count();
}

Task<void> ClusterPlanet::run_machine(World& world) {
    return is_server(world.node()) ? serve(world) : use(world);
}

std::vector<std::string> ClusterPlanet::endpoints() const {
    std::vector<std::string> all;
    for (std::size_t i = 1; i <= servers(); ++i) {
        all.push_back("node-" + std::to_string(i) + ":6379");
    }
    return all;
}

KvUsers::Options ClusterPlanet::users_options() {
    KvUsers::Options options{.endpoints = endpoints(),
                             .prefix = "",
                             .database = run_.database,
                             .now = [this] { return now(); },
                             .is_quiet = [this] { return is_quiet(); },
                             .answered =
                                 [this] {
                                     ++counts_.acknowledged;
                                     const bool healed =
                                         planet_->stage().now() > planet_->heals_at();
                                     counts_.after_healing += healed ? 1 : 0;
                                 }};
    options.looks_nearby = run_.branches;
    options.homes_fail = run_.disasters;
    options.pipelines_increments = run_.applications;
    return options;
}

Task<void> ClusterPlanet::use(World& world) {
    world::Scope clients(world.scheduler());
    for (std::uint64_t i = 0; i < kClients; ++i) {
        clients.spawn("client", users_.be_client(world, world.node().value * 100 + i));
    }
    for (std::uint64_t i = 0; run_.branches && i < kTravellers; ++i) {
        clients.spawn("traveller", travellers_.travel(world));
    }
    if (run_.disasters) {
        clients.spawn("tally", travellers_.keep_tally(world, "default"));
        clients.spawn("tally", travellers_.keep_tally(world, "quorum"));
    }
    if (run_.applications) {
        clients.spawn("owner", owners_.own(world));
        // Both at once would cost too much, and listeners keep all groups from falling asleep.
        const bool listens = rng_.fork("listeners").below(2) == 0;
        clients.spawn("waiters", listens ? listeners_.use(world) : queues_.use(world));
    }
    co_await clients.join();
}

// Checks only the node that ran last, because no other can have changed.
void ClusterPlanet::look() {
    const auto ran = up_.find(std::exchange(planet_->stage().ran_last, {}));
    if (ran == up_.end()) {
        return;
    }
    node::Running& node = *ran->second;
    look_at_failovers(node.directory.state());
    look_at_clock(node);
    look_at_last_stamp(node);
    if (run_.watch) {
        run_.watch(node);
    }
    for (const auto& [group, machine] : node.store.machines()) {
        look_at_age(node, *machine, group);
        const multiraft::GroupView* here =
            machine->now().state.is_home() ? node.host.find(group) : nullptr;
        if (here != nullptr && here->is_leader() && here->applied.at.term == here->core.term()) {
            look_at_stamps(ran->first, group, machine->now().seen.newest());
            look_at_home(node, group, machine->now().state);
        }
    }
}

// ---- a server

Task<void> ClusterPlanet::serve(World& world) {
    while (!may_join(world.node())) {
        co_await world.sleep_for(kPoll);
    }
    while (!world.stopping() && !dead_.contains(world.node())) {
        const base::Result<void> ended =
            co_await node::run(world, options_of(world),
                               [this](node::Running& running) { return accompany(running); });
        if (!ended && ended.error().detail.contains("too old for this cluster")) {
            violate("node " + to_string(world.node()) +
                    " was given what it cannot read: " + ended.error().detail);
        }
        co_await world.sleep_for(kRestartServerAfter);
    }
}

// Nodes join in the order of their ids, so that the directory gives each its simulated id. The
// extra node joins after the others have settled.
bool ClusterPlanet::may_join(NodeId node) const {
    for (std::uint64_t before = 1; before < node.value; ++before) {
        if (!enrolled_.contains(NodeId{before})) {
            return false;
        }
    }
    return node.value <= run_.nodes ||
           (run_.disasters ? are_disks_replaced() : now() > (run_.length / 5).count());
}

Task<void> ClusterPlanet::accompany(node::Running& running) {
    struct Presence {
        Presence(ClusterPlanet& owner, node::Running& its) : planet(owner), running(its) {
            planet.up_[running.world.node()] = &running;
        }
        ~Presence() {
            planet.counts_.replaced += running.auditor.counts().replaced;
            planet.up_.erase(running.world.node());
        }
        Presence(const Presence&) = delete;
        Presence& operator=(const Presence&) = delete;
        ClusterPlanet& planet;
        node::Running& running;
    };
    const Presence presence(*this, running);
    while (running.directory.state().find(running.world.node()) == nullptr) {
        co_await running.world.sleep_for(kPoll);
    }
    enrolled_.insert(running.world.node());
    world::Scope people(running.world.scheduler());
    people.spawn("operator", operate(running));
    people.spawn("auditor", audit(running));
    people.spawn("rot", spoil(running));
    if (run_.branches) {
        people.spawn("regions", open_regions(running));
    }
    if (run_.disasters) {
        people.spawn("undertaker", remove_the_dead(running));
        people.spawn("protect", protect(running));
        people.spawn("ledger", keep_ledger(running));
        people.spawn("health", watch_health(running));
    }
    if (run_.upgrades) {
        people.spawn("history", keep_history(running));
    }
    co_await people.join();
    co_await running.world.sleep_for(1h);
}

node::AssemblyOptions ClusterPlanet::options_of(const World& world) {
    const NodeId node = world.node();
    const std::string host = "node-" + to_string(node);
    node::AssemblyOptions options;
    options.enrolment = control::EnrolmentOptions{
        .incarnation = {.bytes = {static_cast<std::uint8_t>(node.value)}},
        .region = region_of(node),
        .info = {.endpoints = {.peer = host + ":7400", .resp = host + ":6379", .http = {}},
                 .rack = rack_of(node),
                 .software = "1",
                 .feature_level = feature_level_known(node)},
        .founds = {}};
    if (node == NodeId{1}) {
        options.enrolment.founds =
            directory::Bootstrap{.cluster = {run_.seed + 1},
                                 .name = "simulated",
                                 .feature_level = feature_level_known(node),
                                 .partitions = run_.disasters ? kPartitions / 4 : kPartitions,
                                 .replication_factor = replicas_wanted()};
    }
    for (std::uint64_t other = 1; other <= std::min<std::size_t>(run_.nodes, 3); ++other) {
        options.contacts.push_back({.node = {other},
                                    .replica = {},
                                    .endpoint = "node-" + std::to_string(other) + ":7400"});
    }
    options.open_engine = [this](World& its) {
        return open_engine(
            its, {.would_block_ppm = would_block_ppm_, .stall_ppm = stall_ppm_, .flush_every = 2s});
    };
    options.host.log.segment_bytes = 1 << 20;
    options.host.log.zeros_ahead = 4096;
    options.host.flush_bytes = 256 << 10;
    options.host.laggard_bytes_max = 16 << 10;
    // A large write of an owner must fit, or it is evaluated hundreds of times.
    options.tier_bytes = run_.applications ? 256 << 10 : 64 << 10;
    options.audit_every = 15s;
    options.resp.endpoint = host + ":6379";
    options.resp.farewell = 1s;
    options.farewell = 2s;
    options.watch.created = [this, node](GroupId group, raft::ReplicaId replica) {
        ++counts_.replicas_created;
        if (gone_.contains({group, replica})) {
            violate("node " + to_string(node) + " created replica " + to_string(replica) +
                    " of group " + to_string(group) + " again, after it had been destroyed");
        }
    };
    options.watch.destroyed = [this](GroupId group, raft::ReplicaId replica) {
        counts_.replicas_destroyed += gone_.insert({group, replica}).second ? 1 : 0;
    };
    return options;
}

}  // namespace distkv::scenario
