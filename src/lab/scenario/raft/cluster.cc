#include "scenario/raft/cluster.h"

#include "geo/geography.h"
#include "raft_lab/status.h"
#include "scenario/any_of.h"
#include "world/switchboard.h"

namespace distkv::scenario {

using multiraft::Host;
using raft::ReplicaId;

namespace {

constexpr std::size_t kSpareNodes = 2;
constexpr std::uint64_t kClientsPerGroup = 2;  // On each node.
constexpr std::size_t kViolationsKept = 10;

// After so many failed starts, the disk counts as lost and the node gets an empty one.
constexpr int kStartsMax = 20;
constexpr Duration kRestartHostAfter = 200ms;
constexpr Duration kReconcileGroupsEvery = 100ms;

}  // namespace

// Each seed draws its own sizes and timeouts. Small logs make cuts and snapshots frequent.
RaftCluster::RaftCluster(const RaftRun& run)
    : run_(run),
      rng_(base::Rng(run.seed).fork("raft")),
      checker_([this](const std::string& what) { violated(what); }) {
    CHECK(run.voters >= 1 && run.voters <= kVotersMax);
    groups_ = 1 + rng_.below(3);
    is_lan_ = rng_.below(2) == 0;
    options_.log.segment_bytes = any_of<std::uint64_t>(rng_, {8 << 10, 64 << 10, 1 << 20});
    options_.log.zeros_ahead = 4096;
    options_.log.batch_bytes = 16 << 10;
    options_.log.cache_bytes = any_of<std::uint64_t>(rng_, {1 << 10, 64 << 10});
    options_.raft.message_bytes_max = any_of<std::size_t>(rng_, {300, 64 << 10});
    options_.raft.cache_bytes_max = any_of<std::size_t>(rng_, {0, 1000, 64 << 10});
    options_.raft.apply_bytes_max = any_of<std::size_t>(rng_, {300, 64 << 10});
    options_.raft.inflight_messages_max = any_of<std::size_t>(rng_, {2, 64});
    options_.raft.leases = rng_.below(3) != 0;
    options_.flush_bytes = any_of<std::size_t>(rng_, {500, 4 << 10, 64 << 10});
    options_.laggard_bytes_max = any_of<std::size_t>(rng_, {0, 2 << 10, 64 << 10});
    options_.sleep_after = any_of<Duration>(rng_, {100ms, 1s});
    options_.chunk_bytes = any_of<std::size_t>(rng_, {100, 64 << 10});
    options_.snapshot_bytes_per_second = any_of<std::size_t>(rng_, {1 << 10, 64 << 20});
}

std::vector<sim::Site> RaftCluster::sites() const {
    std::vector<sim::Site> sites;
    const auto cities = geo::twelve_cities();
    for (std::size_t i = 0; i < run_.voters + kSpareNodes; ++i) {
        const std::string_view city = cities[is_lan_ ? 0 : i % 3];
        const auto place = geo::find_place(city);
        CHECK(place.has_value(), city);
        sites.push_back({std::string(city) + "-" + std::to_string(i + 1), place->at});
    }
    return sites;
}

void RaftCluster::settle_on(sim::Planet& planet) {
    planet_ = &planet;
    const sim::Weather& weather = planet.stage().weather;
    disks_rot_ = weather.has(sim::Fault::kDiskBitFlip) || weather.has(sim::Fault::kDiskReadError);
    if (weather.has(sim::Fault::kDiskBitFlip)) {
        checker_.let_disks_rot();
    }
    for (std::uint64_t g = 1; g <= groups_; ++g) {
        multiraft::GroupSpec spec{.group = {g}, .replica = {}, .membership = {}};
        std::vector<std::pair<NodeId, raft::Member>> first;
        for (std::uint64_t node = 1; node <= run_.voters; ++node) {
            const raft::Member member = new_replica(spec.group, {node});
            first.emplace_back(NodeId{node}, member);
            spec.membership.voters.push_back(member);
        }
        spec.membership.regions_min = rng_.below(4) == 0 && run_.voters >= 3 ? 2 : 0;
        for (const auto& [node, member] : first) {
            spec.replica = member.id;
            orders_[node].push_back({.create = spec});
        }
    }
}

raft::Member RaftCluster::new_replica(GroupId group, NodeId node) {
    const ReplicaId id{next_replica_++};
    directory_[{group, id}] = {.node = node, .dead = false, .made = now()};
    return {.id = id, .region = raft::RegionLabel{node.value % 3}};
}

multiraft::HostServices RaftCluster::services(World& world) {
    return {
        .address_of = [this](GroupId group, ReplicaId replica) -> std::optional<world::Address> {
            const auto found = directory_.find({group, replica});
            if (found == directory_.end()) {
                return std::nullopt;
            }
            return world::control_address(found->second.node);
        },
        .make_machine =
            [this, &world](GroupId group, ReplicaId) {
                RegisterMachine::Watch watch{
                    .applied = [this, group](
                                   const raft::Entry& entry,
                                   std::uint32_t sum) { checker_.applied(group, entry, sum); },
                    .has_room = [&world] { return world.rng().below(50) != 0; },
                    .loaded = [this, group](
                                  const multiraft::Mark& mark,
                                  std::uint32_t sum) { checker_.loaded(group, mark, sum); }};
                return std::make_unique<RegisterMachine>(world, "groups/" + to_string(group),
                                                         std::move(watch));
            },
        .distance_to =
            [this, &world](world::Address there) {
                const auto& here = planet_->node(world.node()).options().place;
                if (there.node.value < 1 || there.node.value > planet_->nodes().size()) {
                    return time::Span{};
                }
                const auto floor =
                    geo::light_floor(here, planet_->node(there.node).options().place);
                return time::Span{.floor_one_way = floor, .route_one_way = 5 * floor / 2};
            },
        .close_time = [&world] { return Hlc::at(world.wall_now()); },
        .sent = [this](GroupId group, const raft::Message& message) { tell_sent(group, message); }};
}

// ---- a node

RaftCluster::Running::Running(RaftCluster& its_cluster, World& its_world, Host& its_host)
    : cluster(its_cluster), world(its_world), host(its_host), boot(++its_cluster.boots_) {
    cluster.running_[world.node()] = this;
}

RaftCluster::Running::~Running() {
    for (const GroupId id : host.groups()) {
        cluster.checker_.remember(*host.find(id), host.log());
    }
    cluster.running_.erase(world.node());
}

Task<void> RaftCluster::run_node(World& world) {
    if (world.reactor() != base::ReactorId{0}) {
        co_return;
    }
    while (!world.stopping()) {
        auto host = co_await Host::open(world, options_, services(world));
        if (!host) {
            co_await give_up(world, host.error());
            continue;
        }
        failed_starts_[world.node()] = 0;
        const Running running(*this, world, **host);
        co_await run_host(world, **host);
    }
}

// Returns when the host fails, as a process would exit. The caller starts it again.
Task<void> RaftCluster::run_host(World& world, Host& host) {
    world::Switchboard switchboard(world);
    switchboard.connect(world::FrameFormat::kGroups,
                        [&host](const world::Frame& frame) { host.receive(frame); });
    world::Scope people(world.scheduler());
    people.spawn("frames", switchboard.run());
    people.spawn("reconciler", reconciler(world, host));
    people.spawn("director", director(world, host));
    for (std::uint64_t i = 0; i < kClientsPerGroup * groups_; ++i) {
        people.spawn("client", client(world, host, {1 + i % groups_}));
    }
    static_cast<void>(co_await host.run());
}

Task<void> RaftCluster::give_up(World& world, Error why) {
    const NodeId node = world.node();
    co_await world.sleep_for(kRestartHostAfter);
    const bool hopeless = why.code == Errc::kCorrupt || why.code == Errc::kInvalid;
    if (!hopeless || ++failed_starts_[node] < kStartsMax) {
        co_return;
    }
    // Replace the disk with an empty one.
    damaged_disks_.insert(node);
    failed_starts_[node] = 0;
    for (auto& [replica, known] : directory_) {
        if (known.node == node && !known.dead) {
            known.dead = true;
        }
    }
    for (const std::string directory : {"log", "groups", "snapshots"}) {
        const auto names = co_await world.disk().list(directory);
        for (const std::string& name : names ? *names : std::vector<std::string>{}) {
            std::string path = directory;
            path.append("/").append(name);
            static_cast<void>(co_await world.disk().remove(std::move(path)));
        }
        static_cast<void>(co_await world.disk().sync_directory(directory));
    }
}

// Carries out the director's orders, and destroys the replicas that the host reports as lost.
Task<void> RaftCluster::reconciler(World& world, Host& host) {
    const NodeId node = world.node();
    for (;;) {
        co_await bury_lost(node, host);
        std::deque<Order>& orders = orders_[node];
        if (orders.empty()) {
            co_await world.sleep_for(kReconcileGroupsEvery);
            continue;
        }
        const Order order = orders.front();
        const bool done = co_await obey(host, order);
        if (done) {
            orders.pop_front();
        } else {
            co_await world.sleep_for(kReconcileGroupsEvery);
        }
    }
}

Task<bool> RaftCluster::obey(Host& host, const Order& order) {
    const GroupId group = order.create.group;
    const multiraft::GroupView* here = host.find(group);
    const bool is_it = here != nullptr && here->replica == order.create.replica;
    if (!order.destroys) {
        if (directory_.at({group, order.create.replica}).dead) {
            co_return true;
        }
        const Result<void> made = co_await host.create(order.create);
        co_return made || is_it || made.error().code == Errc::kInvalid;
    }
    if (!is_it) {
        co_return true;
    }
    checker_.remember(*here, host.log());
    const Result<void> destroyed = co_await host.destroy(group);
    co_return destroyed || destroyed.error().code == Errc::kNotFound;
}

Task<void> RaftCluster::bury_lost(NodeId node, Host& host) {
    while (!host.lost().empty()) {
        const multiraft::LostReplica lost = host.lost().front();
        const bool excused = disks_rot_ || damaged_disks_.contains(node);
        if (!excused) {
            violated(fmt::format(
                "group {}: node {} has lost its replica, but its disk was not damaged: {}",
                lost.group, node, lost.why));
        }
        for (auto& [replica, known] : directory_) {
            if (replica.first == lost.group && known.node == node) {
                known.dead = true;
            }
        }
        if (!co_await host.destroy(lost.group)) {
            co_return;
        }
    }
}

// ---- checks and reports

void RaftCluster::look() {
    for (const auto& [node, running] : running_) {
        for (const GroupId id : running->host.groups()) {
            checker_.look(*running->host.find(id), running->host.log(), running->boot);
            const Hlc closed = running->host.closed(id);
            checker_.closed(id, closed);
            closed_ += closed > Hlc{} ? 1 : 0;
        }
        if (run_.story) {
            tell(*running);
        }
    }
}

void RaftCluster::tell(const Running& running) {
    for (const GroupId id : running.host.groups()) {
        const multiraft::GroupView& group = *running.host.find(id);
        std::string line = raft_lab::to_json(raft_lab::status_of(group.core));
        std::string& told = told_[{id, group.replica}];
        if (line != told) {
            told = line;
            run_.story(fmt::format("{{\"at_ns\":{},\"node\":{},\"group\":{},\"state\":{}}}",
                                   now().time_since_epoch().count(), running.world.node(), id,
                                   line));
        }
    }
}

void RaftCluster::tell_sent(GroupId group, const raft::Message& m) {
    if (!run_.story) {
        return;
    }
    run_.story("{\"at_ns\":" + std::to_string(now().time_since_epoch().count()) + ",\"group\":" +
               to_string(group) + ",\"message\":{\"kind\":\"" + std::string(raft::name_of(m.kind)) +
               "\",\"from\":" + to_string(m.from) + ",\"to\":" + to_string(m.to) +
               ",\"term\":" + std::to_string(m.term) + ",\"index\":" + std::to_string(m.at.index) +
               ",\"index_term\":" + std::to_string(m.at.term) + ",\"entries\":" +
               std::to_string(m.entries.size()) + ",\"commit\":" + std::to_string(m.commit) +
               ",\"rejected\":" + (m.rejected ? "true" : "false") + "}}");
}

void RaftCluster::violated(const std::string& what) {
    if (report_.violations.size() < kViolationsKept) {
        const auto ms =
            std::chrono::duration_cast<std::chrono::milliseconds>(now().time_since_epoch());
        report_.violations.push_back(fmt::format("at {} ms: {}", ms.count(), what));
    }
}

void RaftCluster::finish() {
    report_.figures["committed"] = checker_.totals().committed;
    report_.figures["leaders"] = checker_.totals().leaders;
    if (run_.story) {
        for (const auto& [node, running] : running_) {
            for (const GroupId id : running->host.groups()) {
                const multiraft::GroupView& g = *running->host.find(id);
                run_.story("{\"node\":" + to_string(node) + ",\"group\":" + to_string(id) +
                           ",\"applied\":" + std::to_string(g.applied.at.index) +

                           ",\"durable\":" + std::to_string(g.core.durable_last()) +
                           ",\"tick_in_ms\":" +
                           std::to_string((g.core.next_tick() - running->world.mono_now()) / 1ms) +
                           ",\"members\":\"" + raft::to_string(g.core.membership()) + "\"" +
                           ",\"loading\":" + (g.loading ? "true" : "false") +
                           ",\"asleep\":" + (g.core.is_asleep() ? "true" : "false") +
                           ",\"repairing\":" + (g.core.is_repairing() ? "true" : "false") +
                           ",\"pending\":" + (g.core.snapshot_pending() ? "true" : "false") + "}");
            }
        }
    }
    if (report_.violations.empty()) {  // A violation stops the run early.
        check_history();
        check_alive();
    }
}

}  // namespace distkv::scenario
