// The simulated stage: whole nodes in calm weather, and one more machine for all clients.

#include "play/scenarios.h"
#include "scenario/simulated_node.h"
#include "sim/planet.h"

namespace distkv::play {

namespace {

constexpr Duration kToClients = 100us;
constexpr Duration kJoinedPoll = 100ms;
constexpr Duration kFormsWithin = 5min;
constexpr Duration kRunMax = 48h;  // Every story ends by itself before.

class SimulatedStage final : public Stage {
public:
    SimulatedStage(const Scenario& scenario, std::uint64_t seed,
                   std::function<void(ScenarioLine)> show)
        : scenario_(scenario),
          show_(std::move(show)),
          planet_({.seed = seed,
                   .sites = sites(),
                   .length = kRunMax,
                   .weather = sim::Weather::calm(),
                   .reactors_per_node = 1},
                  [this](World& world) {
                      return world.node() == clients() ? direct(world) : serve(world);
                  }) {
        const auto& trips = scenario.layout.round_trips;
        for (NodeId node{1}; node != clients(); ++node.value) {
            servers_.push_back({region_of(node).name, fmt::format("node-{}:6379", node),
                                fmt::format("node-{}:8009", node), node});
            planet_.fabric().set_link(node, clients(), {.delay = kToClients});
            planet_.fabric().set_link(clients(), node, {.delay = kToClients});
            for (NodeId to{1}; to != clients(); ++to.value) {
                const auto given = trips.find({region_of(node).name, region_of(to).name});
                if (given != trips.end()) {
                    planet_.fabric().set_link(node, to, {.delay = given->second / 2});
                }
                usual_[{node, to}] = planet_.fabric().link(node, to);
            }
        }
    }

    bool run() {
        planet_.run([this] { return has_passed_.has_value(); });
        return has_passed_.value_or(false);
    }

    World& world() override { return *world_; }
    [[nodiscard]] const std::vector<Server>& servers() const override { return servers_; }
    [[nodiscard]] bool takes_real_time() const override { return false; }
    void show(ScenarioLine line) override { show_(std::move(line)); }

    // A machine may not be switched while a task of another one runs.
    Task<Result<void>> cause(Fault fault) override {
        planet_.stage().events.schedule_in(0s, [this, fault = std::move(fault)] {
            strike_nodes(fault);
            strike_links(fault);
        });
        co_await world_->sleep_for(1ms);
        co_return Result<void>();
    }

private:
    // Servers are numbered round-robin over the regions, as those of `distkv dev` are.
    [[nodiscard]] NodeId clients() const {
        return {(scenario_.layout.regions.size() * scenario_.layout.nodes_per_region) + 1};
    }
    [[nodiscard]] const Region& region_of(NodeId node) const {
        return scenario_.layout.regions[(node.value - 1) % scenario_.layout.regions.size()];
    }
    [[nodiscard]] std::vector<sim::Site> sites() const {
        std::vector<sim::Site> all;
        for (NodeId node{1}; node <= clients(); ++node.value) {
            all.push_back({fmt::format("node-{}", node), region_of(node).at});
        }
        return all;
    }
    [[nodiscard]] bool names(const Fault& fault, NodeId node) const {
        return std::ranges::count(fault.regions, region_of(node).name) > 0;
    }

    void strike_nodes(const Fault& fault) {
        using enum Fault::Kind;
        for (NodeId id{1}; id != clients(); ++id.value) {
            sim::Node& node = planet_.node(id);
            if (fault.kind == kCrash ? id.value != fault.server + 1
                                     : fault.kind != kHeal && !names(fault, id)) {
                continue;
            }
            if (fault.kind == kSkew || fault.kind == kHeal) {
                node.clock().correct(planet_.stage().now());
                node.clock().jump(fault.by);
            }
            if (fault.kind == kDiskFull || fault.kind == kHeal) {
                node.disk().set_full(fault.kind == kDiskFull);
            }
            if (fault.kind == kDiskHang) {
                node.disk().hang_for(fault.by);
            }
            if (node.up() && (fault.kind == kKill || fault.kind == kCrash)) {
                node.crash();
            } else if (!node.up() && (fault.kind == kRevive || fault.kind == kHeal)) {
                node.start();
            }
        }
    }

    void strike_links(const Fault& fault) {
        using enum Fault::Kind;
        if (fault.kind == kHeal) {
            planet_.fabric().mend_everything();
        }
        for (auto [ends, shape] : usual_) {
            const auto [from, to] = ends;
            // Two regions name the link between them, one region all its links, none every link.
            if (&region_of(from) == &region_of(to) ||
                int{names(fault, from)} + int{names(fault, to)} < std::ssize(fault.regions)) {
                continue;
            }
            if (fault.kind == kCut) {
                planet_.fabric().cut(from, to);
            } else if (fault.kind == kSlow || fault.kind == kHeal) {
                shape.delay += fault.by / 2;
                planet_.fabric().set_link(from, to, shape);
            }
        }
    }

    Task<void> direct(World& world) {
        world_ = &world;
        const MonoTime due = world.mono_now() + kFormsWithin;
        while (joined_ < servers_.size() && world.mono_now() < due) {
            co_await world.sleep_for(kJoinedPoll);
        }
        has_passed_ = co_await perform(*this, scenario_);
    }

    // Nodes join in the order of their ids, so that the directory gives each its simulated id.
    Task<void> serve(World& world) {
        const NodeId id = world.node();
        while (joined_ + 1 < id.value) {
            co_await world.sleep_for(kJoinedPoll);
        }
        // The keyspace `default` is not used, so it is small.
        node::AssemblyOptions options = scenario::simulated_node(
            id, region_of(id).name, servers_.size(),
            {.cluster = {1}, .name = "scenario", .partitions = 1, .replication_factor = 3});
        options.enrolment.place = to_string(region_of(id).at);
        options.http.endpoint = servers_[id.value - 1].http;
        options.host.log.segment_bytes = 1 << 20;  // Simulated disks are in memory.
        options.host.log.zeros_ahead = 4096;
        const Result<void> ended = co_await node::run(
            world, std::move(options), [this](node::Running& node) { return accompany(node); });
        show_(
            {.kind = ScenarioLine::Kind::kFailed,
             .text = fmt::format("Node {} has ended: {}", id, ended ? "" : ended.error().detail)});
        has_passed_ = false;
    }

    Task<void> accompany(node::Running& node) {
        while (node.directory.state().find(node.world.node()) == nullptr) {
            co_await node.world.sleep_for(kJoinedPoll);
        }
        joined_ = std::max(joined_, node.world.node().value);
        co_await node.world.sleep_for(kRunMax);
    }

    const Scenario& scenario_;
    std::function<void(ScenarioLine)> show_;
    std::vector<Server> servers_;
    std::map<std::pair<NodeId, NodeId>, sim::LinkShape> usual_;
    World* world_ = nullptr;
    std::uint64_t joined_ = 0;
    std::optional<bool> has_passed_;
    sim::Planet planet_;  // Destroyed first: its tasks use the other members.
};

}  // namespace

bool simulate(const Scenario& scenario, std::uint64_t seed,
              std::function<void(ScenarioLine)> show) {
    return SimulatedStage(scenario, seed, std::move(show)).run();
}

}  // namespace distkv::play
