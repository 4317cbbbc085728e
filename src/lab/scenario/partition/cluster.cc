#include "scenario/partition/cluster.h"

#include "clock/ceiling_file.h"
#include "clock/durable_clock.h"
#include "directory/branch.h"
#include "scenario/any_of.h"
#include "scenario/places.h"
#include "scenario/simulated_node.h"
#include "scenario/spared_disks.h"
#include "storage/checksum.h"

namespace distkv::scenario {

using multiraft::Host;
using partition::StoreMachine;

namespace {

constexpr std::uint64_t kClientsPerNode = 4;
constexpr std::size_t kPoolBytes = 64 << 10;
constexpr Duration kStartAgainAfter = 200ms;
constexpr Duration kReconcileEvery = 50ms;
constexpr Duration kQuietBefore = 6s;  // Clients stop so long before the end.
constexpr Duration kAuditBefore = 2s;  // States are compared so long before the end.
constexpr Duration kLeapsBelow = 500ms;

}  // namespace

PartitionCluster::PartitionCluster(const PartitionRun& run)
    : run_(run), rng_(base::Rng(run.seed).fork("partitions")) {
    CHECK(run.nodes >= 1 && run.nodes <= 7);
    partitions_ = std::uint64_t{1} << rng_.below(3);
    would_block_ppm_ = any_of<std::uint32_t>(rng_, {0, 10'000, 300'000});
    stall_ppm_ = any_of<std::uint32_t>(rng_, {0, 20'000});
    options_.log.segment_bytes = any_of<std::uint64_t>(rng_, {16 << 10, 1 << 20});
    options_.log.zeros_ahead = 4096;
    options_.raft.leases = rng_.below(4) != 0;
    options_.raft.apply_bytes_max = any_of<std::size_t>(rng_, {2 << 10, 1 << 20});
    options_.flush_bytes = any_of<std::size_t>(rng_, {2 << 10, 16 << 10, 1 << 20});
    options_.laggard_bytes_max = any_of<std::size_t>(rng_, {0, 64 << 10});
    options_.chunk_bytes = any_of<std::size_t>(rng_, {300, 64 << 10});
    options_.sleep_after = any_of<Duration>(rng_, {300ms, 2s});
    found_directory();
}

// Every node has a replica of every partition.
void PartitionCluster::found_directory() {
    const auto run = [this](const directory::Command& command) {
        const auto answer = directory_.apply(command);
        CHECK(answer.has_value(), to_string(answer.error()));
        return *answer;
    };
    const auto incarnation = [](std::uint64_t node) {
        directory::Incarnation its;
        its.bytes[0] = static_cast<std::uint8_t>(node);
        return its;
    };
    const auto info = [](std::uint64_t node) {
        return directory::MemberInfo{.endpoints = {.peer = "node-" + std::to_string(node) + ":1"},
                                     .feature_level = model::kFeatureLevelKnown};
    };
    static_cast<void>(run(directory::Bootstrap{.cluster = {1},
                                               .name = "simulated",
                                               .created = {1},
                                               .feature_level = model::kFeatureLevelKnown,
                                               .region = "here",
                                               .incarnation = incarnation(1),
                                               .info = info(1)}));
    std::vector<NodeId> everyone{{1}};
    for (std::uint64_t node = 2; node <= run_.nodes; ++node) {
        const auto joined = run(directory::Join{.incarnation = incarnation(node),
                                                .region = "here",
                                                .info = info(node),
                                                .said = {node}});
        CHECK(joined.node == NodeId{node});
        static_cast<void>(run(directory::StartServing{joined.node}));
        everyone.push_back(joined.node);
    }
    keyspace_ = run(directory::CreateKeyspace{
                        .name = "simulated",
                        .policy = {.replication_factor = run_.nodes},
                        .created = {1},
                        .placement = std::vector<std::vector<NodeId>>(partitions_, everyone)})
                    .keyspace;
    groups_ = directory_.branches_in(keyspace_);
}

std::optional<world::Address> PartitionCluster::address_of(GroupId group,
                                                           raft::ReplicaId replica) const {
    const directory::Branch* branch = directory_.find(group);
    if (branch == nullptr || !branch->replicas.contains(replica)) {
        return std::nullopt;
    }
    return world::control_address(branch->replicas.at(replica).node);
}

partition::GroupState PartitionCluster::state_of(GroupId group) const {
    return {.keyspace = keyspace_,
            .policy_version = directory_.find(keyspace_)->policy_version,
            .lineage = group.value,
            .epoch = 1,
            .slots = directory_.find(group)->slots,
            .sealed = false,
            .own_space = model::space_of(group)};
}

std::int64_t PartitionCluster::now() const {
    return planet_->stage().now().time_since_epoch().count();
}

bool PartitionCluster::is_quiet() const {
    return now() > (run_.length - kQuietBefore).count();
}

// ---- a node

Task<void> PartitionCluster::run_node(World& world) {
    while (!world.stopping()) {
        static_cast<void>(co_await run_once(world));
        co_await world.sleep_for(kStartAgainAfter);
    }
}

Task<Result<void>> PartitionCluster::run_once(World& world) {
    clock::CeilingFile file(world, "clock");
    const Hlc floor = CO_TRY(co_await file.load());
    clock::DurableClock clock(world, std::move(file), floor, kLeapsBelow);
    co_await clock.catch_up();
    partition::Store store(world,
                           CO_TRY(co_await open_engine(world, {.would_block_ppm = would_block_ppm_,
                                                               .stall_ppm = stall_ppm_,
                                                               .flush_every = 2s})),
                           kPoolBytes);
    store.pool().check_promotions();
    Node node{.world = world, .store = store};
    const auto host = CO_TRY(co_await Host::open(
        world, options_,
        {.address_of = [this](GroupId group,
                              raft::ReplicaId replica) { return address_of(group, replica); },
         .make_machine = [&store](GroupId group,
                                  raft::ReplicaId) -> std::unique_ptr<multiraft::Machine> {
             return std::make_unique<StoreMachine>(store, group);
         },
         .close_time = [&clock] { return clock.stamp_now().value_or(Hlc{}); }}));
    CO_TRY(co_await create_groups(world, *host));
    // Nodes do not compare clocks in this run, and some stay an hour ahead.
    partition::Partitions partitions(world, *host, store, clock,
                                     {.looks_ahead_max = 24h, .past_names_bytes_max = 1024});
    node.host = host.get();
    node.partitions = &partitions;
    coordinator::Coordinator coordinator(
        {.world = world,
         .calls = node.calls,
         .host = *host,
         .partitions = partitions,
         .clock = clock,
         .directory = [this]() -> const directory::State& { return directory_; }});
    node.coordinator = &coordinator;
    node.switchboard.connect(world::FrameFormat::kGroups,
                             [&host](const world::Frame& frame) { host->receive(frame); });
    world::Scope people(world.scheduler());
    people.spawn("clock", clock.keep());
    people.spawn("frames", node.switchboard.run());
    people.spawn("reconciler", reconciler(node));
    people.spawn("auditor", auditor(node));
    people.spawn("trim", partitions.upkeep.trim());
    for (std::uint64_t i = 0; i < kClientsPerNode; ++i) {
        people.spawn("client", client(node, world.node().value * 100 + i));
    }
    co_return co_await host->run();
}

Task<Result<void>> PartitionCluster::create_groups(World& world, Host& host) {
    for (const GroupId group : groups_) {
        if (host.find(group) != nullptr) {
            continue;
        }
        const directory::Branch& branch = *directory_.find(group);
        CO_TRY(co_await host.create({.group = group,
                                     .replica = directory::wanted_on(branch, world.node()),
                                     .membership = directory::founding_membership(branch)}));
    }
    co_return Result<void>();
}

// Configures each group that this node leads and that does not know its slots yet.
Task<void> PartitionCluster::reconciler(Node& node) {
    for (;;) {
        for (const GroupId group : groups_) {
            const multiraft::GroupView* here = node.host->find(group);
            const StoreMachine* machine = node.store.find(group);
            if (here != nullptr && machine != nullptr && !machine->now().state.is_decided() &&
                here->is_leader()) {
                static_cast<void>(
                    co_await node.partitions->writes.configure(group, state_of(group)));
            }
        }
        co_await node.world.sleep_for(kReconcileEvery);
    }
}

// Computes the checksum of each replica near the end of the run, when the writes have stopped.
Task<void> PartitionCluster::auditor(Node& node) {
    const std::int64_t begins = (run_.length - kAuditBefore).count();
    co_await node.world.sleep_for(Duration(std::max<std::int64_t>(0, begins - now())));
    for (const GroupId group : groups_) {
        const StoreMachine* machine = node.store.find(group);
        if (machine == nullptr || !machine->now().state.is_decided() ||
            machine->now().mark.at.index == 0) {  // Being loaded.
            continue;
        }
        const std::uint64_t index = machine->now().mark.at.index;
        const model::VersionVector seen = machine->now().seen;
        const auto snapshot = node.store.engine().snapshot();
        storage::Range rows =
            storage::slots(machine->now().state.space(), directory_.find(group)->slots);
        storage::Summer summer;
        for (;;) {
            const auto step =
                storage::checksum(node.store.engine(), rows, &seen, *snapshot, 100, summer);
            if (!step) {
                report_.violations.push_back(
                    fmt::format("the checksum of group {} failed: {}", group, step.error()));
                co_return;
            }
            if (!step->next) {
                break;
            }
            rows.from = *step->next;
            static_cast<void>(co_await node.store.engine().prefetch_ranges(
                {step->missing.from.empty() && step->missing.until.empty() ? rows : step->missing},
                64 << 10, snapshot.get()));
        }
        checksums_.add({group, index}, node.world.node(), summer.finish());
    }
}

void PartitionCluster::finish() {
    checksums_.compare(report_);
    if (after_healing_ == 0 && !run_.only_lifetimes) {
        report_.violations.emplace_back("no request was answered after the healing");
    }
    // `skew` covers the distance between two healthy clocks, plus how far a new leader may start
    // ahead of its own clock.
    const Duration skew = planet_->stage().walls_erred() ? Duration(24h) : Duration(800ms);
    const auto verdict = history_.check(skew.count());
    report_.violations.insert(report_.violations.end(), verdict.violations.begin(),
                              verdict.violations.end());
    report_.figures["operations checked"] = verdict.checked;
    report_.figures["keys undecided"] = verdict.undecided;
}

sim::RunReport run_partitions(const PartitionRun& run) {
    PartitionCluster cluster(run);
    sim::Planet planet({.seed = run.seed,
                        .sites = sites_in({}, run.nodes),
                        .length = run.length,
                        .weather = weather_that_spares_disks(run.seed, run.length),
                        .reactors_per_node = 1,
                        .clock_error_max = 50ms},
                       [&cluster](World& world) { return cluster.run_node(world); });
    cluster.settle_on(planet);
    planet.run([&cluster] { return !cluster.report().violations.empty(); });
    cluster.finish();
    return planet.report(cluster.report());
}

}  // namespace distkv::scenario
