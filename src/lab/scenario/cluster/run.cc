#include "scenario/cluster/run.h"

#include "node/settings/settings.h"
#include "raft_lab/status.h"
#include "scenario/simulated_node.h"
#include "scenario/spared_disks.h"
#include "workloads/workload.h"

namespace distkv::scenario {

namespace {

constexpr std::uint64_t kPartitions = 8;
constexpr std::size_t kClientMachines = 2;
constexpr Duration kRestartServerAfter = 200ms;
constexpr Duration kJoinPoll = 100ms;
constexpr Duration kAfterwardsMax = 10min;
constexpr Duration kBetweenSplitsMax = 5s;

template <class List, class... Arguments>
void notify(const List& watchers, Arguments&... arguments) {
    for (const auto& watcher : watchers) {
        watcher(arguments...);
    }
}

// A commit takes dozens of frames and syncs, and hardly any ends if a tenth of them fail. So in a
// third of the runs with transactions those faults are rare, and the others meet work in progress.
sim::Weather weather_of(const ClusterRun& run) {
    if (is_calm_run(run)) {
        return sim::Weather::calm();
    }
    sim::Weather weather = weather_that_spares_disks(run.seed, run.length);
    // A minority of the machines may be the majority of a group, so no checker could demand
    // anything at the end. Nodes die for good only where a workload knows what must survive.
    weather.may_leave_nodes_broken = false;
    if (has_commits(run) && run.seed % 3 == 1) {
        constexpr std::uint32_t kRarerBy = 50;
        for (std::uint32_t* const ppm : {&weather.loss_ppm, &weather.jitter_ppm,
                                         &weather.disk_write_error_ppm, &weather.disk_slow_ppm}) {
            *ppm /= kRarerBy;
        }
        weather.outbox_bytes_max = sim::Weather::calm().outbox_bytes_max;
    }
    return weather;
}

sim::PlanetOptions planet_options(const ClusterRun& run, const workloads::Layout& layout) {
    std::vector<sim::Site> sites = sites_in(run.regions, layout.servers + kClientMachines);
    for (std::size_t i = run.nodes; run.branches && i < layout.servers; ++i) {
        sites[i].place = sites[layout.stands_like({i + 1}).value - 1].place;
    }
    base::Rng rng = base::Rng(run.seed).fork("reactors");
    std::vector<std::size_t> reactors(layout.servers, run.reactors);
    if (rng.below(2) == 0) {
        std::ranges::generate(reactors, [&] { return 1 + rng.below(run.reactors); });
    }
    return {.seed = run.seed,
            .sites = std::move(sites),
            .length = run.length,
            .heal_percent = 50,
            .weather = weather_of(run),
            .reactors_per_node = 1,
            .reactors = std::move(reactors),
            .clock_error_max = 50ms,
            .good_clocks = layout.good_clocks,
            // A cluster that is still forming has no keyspace for their clients.
            .calm_for = run.disasters || is_large(run) ? run.length / 6
                        : run.transactions || run.active || run.feeds || run.event_streams ||
                                run.lifetimes || !run.example.empty()
                            ? run.length / 12
                            : 0ns};
}

// Runs a node on each server, and the workloads' tasks on every machine.
class ClusterPlanet {
public:
    ClusterPlanet(const ClusterRun& run, base::Rng rng)
        : run_(run),
          engine_{.would_block_ppm = rng.below(2) == 0 ? 0U : 100'000U,
                  .stall_ppm = rng.below(2) == 0 ? 0U : 20'000U,
                  .flush_every = 2s},
          bed_(run, rng, planet_),
          planet_(planet_options(run, bed_.layout), [this](World& world) {
              return world.node().value <= bed_.layout.servers ? run_server(world)
                                                               : run_client(world);
          }) {
        planet_.stage().diary = run.story;
        planet_.stage().peers_are_strangers = true;
        workloads_ = workloads::make_workloads(bed_);
    }

    ClusterReport run() {
        if (run_.plan) {
            run_.plan(planet_);
        }
        // An outbox of a few hundred bytes outlasts the healing. It drops a part of each burst of
        // calls, so the last reads of all features together would not end in time.
        if (run_.is_mixed) {
            bed_.after(bed_.quiet_from(), [this] {
                planet_.stage().weather.outbox_bytes_max = sim::Weather::calm().outbox_bytes_max;
            });
        }
        planet_.run([this] {
            after_event();
            return !bed_.report.violations.empty();
        });
        finish_late_splits();
        if (bed_.report.violations.empty()) {
            check();
        }
        if (run_.is_mixed && bed_.report.violations.empty() && bed_.unfinished.empty()) {
            run_afterwards();
        }
        return {planet_.report(bed_.report), bed_.unfinished};
    }

private:
    // A split waits until dead nodes are replaced, which may happen just before the end. Its
    // followers know no lag for a second or two, so the checks must not begin among such splits.
    // Without dead nodes there is no more time: a split that is this late is a violation.
    void finish_late_splits() {
        while (run_.splits && !bed_.dead().empty() && bed_.report.violations.empty() &&
               bed_.now() < bed_.facts.last_split_at + kBetweenSplitsMax &&
               planet_.stage().events.run_next(planet_.ends_at() + kAfterwardsMax)) {
            after_event();
        }
    }

    void after_event() {
        const auto ran = bed_.reactors.find(std::exchange(planet_.stage().ran_last, {}));
        if (ran == bed_.reactors.end()) {
            return;
        }
        node::Running& node = *ran->second;
        if (node.world.is_first_reactor()) {
            notify(bed_.on.event, node);
        }
        if (run_.watch) {
            run_.watch(node);
        }
        for (const auto& [group, machine] : node.store.machines()) {
            const partition::Record& record = machine->now();
            notify(bed_.on.replica, node, group, record);
            const multiraft::GroupView* here =
                record.state.is_sole_home() ? node.host.find(group) : nullptr;
            if (here != nullptr && here->is_leader() &&
                here->applied.at.term == here->core.term()) {
                notify(bed_.on.home_leader, node, group, record);
            }
        }
    }

    void check() {
        const auto leader = std::ranges::find_if(
            bed_.up, [](const auto& at) { return at.second->directory.leads_in_term() != 0; });
        for (const auto& workload : workloads_) {
            workload->check();
            if (leader != bed_.up.end()) {
                workload->check_settled(*leader->second);
            }
        }
        if (leader == bed_.up.end()) {
            bed_.miss("the directory has no leader; the trace ends with its replicas");
        }
        if (!bed_.unfinished.empty()) {
            log_replicas_without_leader();
        }
    }

    // An election that never ends leaves no line in any log.
    void log_replicas_without_leader() const {
        for (const auto& [address, running] : bed_.reactors) {
            for (const GroupId group : running->host.groups()) {
                raft_lab::Status status = raft_lab::status_of(running->host.find(group)->core);
                status.terms.clear();
                if (status.leader == raft::kNobody) {
                    running->world.log().info(
                        "no_leader_at_the_end",
                        {{"group", group}, {"replica", raft_lab::to_json(status)}});
                }
            }
        }
    }

    void run_afterwards() {
        is_afterwards_ = true;
        for (std::size_t i = 1; i <= kClientMachines; ++i) {
            planet_.node({bed_.layout.servers + i}).kill();
        }
        planet_.node({bed_.layout.servers + 1}).start();
        while (is_afterwards_ && bed_.report.violations.empty()) {
            if (!planet_.stage().events.run_next(planet_.ends_at() + kAfterwardsMax)) {
                bed_.violate("a backup or a restore after the run does not end");
            }
            after_event();
        }
    }

    Task<void> run_client(World& world) {
        world::Scope tasks(world.scheduler());
        for (const auto& workload : workloads_) {
            if (is_afterwards_) {
                workload->start_afterwards(tasks, world);
            } else {
                workload->start_on_client(tasks, world);
            }
        }
        co_await tasks.join();
        is_afterwards_ = false;
    }

    Task<void> run_server(World& world) {
        const NodeId id = world.node();
        while (!may_join(id)) {
            const auto poll = is_large(run_) ? kJoinPoll / 4 : kJoinPoll;
            co_await world.sleep_for(poll);
        }
        while (!world.stopping() && !bed_.dead().contains(id)) {
            const Result<void> ended =
                co_await node::run(world, options_for(id, world.reactor_count()),
                                   [this](node::Running& running) { return accompany(running); });
            if (!ended) {
                notify(bed_.on.failure, id, ended.error());
            }
            // A real server ends when it fails. If it went on in the same process, a duplicate of a
            // call that it has served could reach it again, which the network rules out.
            if (world.reactor_count() > 1 || !ended) {
                co_await end_reactor(world, ended.has_value());
            }
            co_await world.sleep_for(kRestartServerAfter);
        }
    }

    // The process ends with its last reactor. A service manager starts it again if one has failed.
    Task<void> end_reactor(World& world, bool is_clean) {
        const bool has_failed = world.shared_tally("failed reactors").add(is_clean ? 0 : 1) > 0;
        if (world.shared_tally("ended reactors").add(1) < world.reactor_count()) {
            co_await world.sleep_for(run_.length * 2);
        }
        world.ask_to_stop();
        if (has_failed) {
            sim::Node& machine = planet_.node(world.node());
            restart_when_ended(machine, machine.starts());
        }
    }

    // A process that is paused, or whose last reactor is stalled, ends late.
    void restart_when_ended(sim::Node& machine, std::uint64_t start) {
        bed_.after(2 * kRestartServerAfter, [this, &machine, start] {
            if (!machine.up()) {
                machine.start();
            } else if (machine.starts() == start) {
                restart_when_ended(machine, start);
            }
        });
    }

    // Nodes join in the order of their ids, so that the directory gives each its simulated id.
    // Hundreds have no time to wait until each has its copy of the directory.
    [[nodiscard]] bool may_join(NodeId node) const {
        const auto has_previous = [node](const auto& at) {
            return at.second->directory.state().cluster().next_node >= node;
        };
        if (is_large(run_) && node.value <= run_.nodes && !bed_.joined.contains(node)) {
            return node.value == 1 ||
                   std::ranges::any_of(bed_.up | std::views::take(3), has_previous);
        }
        for (std::uint64_t before = 1; before < node.value; ++before) {
            if (!bed_.joined.contains(NodeId{before})) {
                return false;
            }
        }
        return node.value <= run_.nodes || bed_.may_spares_join();
    }

    // A large cluster has enough replicas that each node gets one.
    [[nodiscard]] std::uint64_t partitions() const {
        if (run_.splits && !is_large(run_)) {
            // These features may ask for a fixed number later.
            const bool is_fixed = run_.active || run_.feeds || run_.places;
            return run_.seed / 2 % 2 == 1 ? 2 : is_fixed ? 1 : directory::kAutoPartitions;
        }
        const std::size_t per_region = run_.nodes / (run_.branches ? run_.regions.size() : 1);
        return is_large(run_) ? std::bit_ceil(per_region / bed_.layout.replicas + 1)
                              : kPartitions / (run_.disasters || run_.active ? 4 : 1);
    }

    Task<void> accompany(node::Running& running) {
        const NodeId id = running.world.node();
        const bool is_first = running.world.is_first_reactor();
        bed_.reactors[running.world.address()] = &running;
        if (is_first) {
            bed_.up[id] = &running;
        }
        const OnExit on_exit([this, id, is_first, &running] {
            notify(bed_.on.stop, running);
            bed_.reactors.erase(running.world.address());
            if (is_first) {
                bed_.up.erase(id);
            }
        });
        while (running.directory.state().find(id) == nullptr) {
            co_await running.world.sleep_for(kJoinPoll);
        }
        bed_.joined.insert(id);
        world::Scope tasks(running.world.scheduler());
        for (const auto& workload : workloads_) {
            if (is_first) {
                workload->start_on_server(tasks, running);
            }
            workload->start_on_reactor(tasks, running);
        }
        co_await tasks.join();
        co_await running.world.sleep_for(1h);
    }

    node::AssemblyOptions options_for(NodeId node, std::size_t reactors) {
        node::AssemblyOptions options =
            simulated_node(node, bed_.layout.regions.at(node), std::min<std::size_t>(run_.nodes, 3),
                           {.cluster = {run_.seed + 1},
                            .name = "simulated",
                            .partitions = partitions(),
                            .replication_factor = bed_.layout.replicas});
        // Only in the first region does each node have a rack of its own. So a planner that looked
        // at racks alone would put all replicas there.
        if (run_.branches && options.enrolment.region == run_.regions.front()) {
            options.enrolment.info.rack = fmt::format("rack-{}", node);
        }
        options.open_engine = [this](World& world) {
            return open_engine(world, engine_, run_.seed % 8 == 7);
        };
        options.host.log.segment_bytes = 1 << 20;
        options.host.log.zeros_ahead = 4096;
        options.host.flush_bytes = 256 << 10;
        options.host.laggard_bytes_max = 16 << 10;
        // The check patches all parts, which would hide one that has no pending version.
        options.checks_promotions = run_.seed % 5 != 0;
        // A large write of an owner must fit, or it is evaluated hundreds of times.
        options.pool_bytes = run_.applications ? 256 << 10 : 64 << 10;
        if (run_.seed % 4 == 3) {
            options.work_at_once = 48;  // Most scripts are then large requests.
        }
        if (run_.seed % 8 == 7) {
            options.trace = node::trace_options(node::Settings());  // As real servers do.
        }
        options.enrolment.info.reactors = reactors;
        options.audit_every = 15s;
        options.resp.shutdown_grace = 1s;
        options.shutdown_grace = 2s;
        for (const auto& workload : workloads_) {
            workload->configure(node, options);
        }
        return options;
    }

    const ClusterRun& run_;
    memory_engine::MemoryEngineOptions engine_;
    bool is_afterwards_ = false;
    workloads::Testbed bed_;
    std::vector<std::unique_ptr<workloads::Workload>> workloads_;
    sim::Planet planet_;  // Destroyed first: its tasks use the workloads.
};

}  // namespace

// A run costs as much as its features together. With a chance of a third each, a few hundred seeds
// still have every three of them together.
ClusterRun mixed_run(std::uint64_t seed) {
    base::Rng rng = base::Rng(seed).fork("mixed");
    const auto one_in = [&rng](std::uint64_t count) { return rng.below(count) == 0; };
    constexpr std::size_t kRegions[] = {1, 2, 3, 3, 3, 3};
    const std::size_t regions = kRegions[rng.below(std::size(kRegions))];
    ClusterRun run{.seed = seed, .branches = regions > 1, .lifetimes = true, .is_mixed = true};
    run.regions = first_regions(run.branches ? regions : 0);
    run.nodes = run.branches ? regions * (one_in(4) ? 3 : 1) : 1 + 2 * rng.below(3);
    run.disasters = regions == 3 && !one_in(4);
    run.global = run.disasters && one_in(3);
    run.places = run.disasters && one_in(2);
    run.active = run.branches && one_in(3);
    run.applications = one_in(3);
    run.transactions = one_in(3);
    run.feeds = one_in(3);
    run.event_streams = one_in(3);
    run.example = one_in(4) ? kExamples[rng.below(std::size(kExamples) - 1)] : "";
    run.database = one_in(4) ? 1 : 0;
    run.reactors = one_in(4) ? 3 : 1;
    run.splits = one_in(2);
    return run;
}

ClusterReport run_cluster(const ClusterRun& run) {
    CHECK(run.nodes >= 1 && run.nodes <= kClusterNodesMax);
    return ClusterPlanet(run, base::Rng(run.seed).fork("cluster")).run();
}

}  // namespace distkv::scenario
