// Clusters of more than 28 nodes, where not all watch each other (decision 74).
#include <iostream>

#include <gtest/gtest.h>

#include "scenario/nodes/three_nodes_test.h"
#include "scenario/simulated_node.h"

namespace distkv::scenario::test {
namespace {

// A calm cluster without clients. A test runs it piece by piece, and looks at it in between.
class Crowd {
public:
    // Returns when all nodes are active. The regions take turns.
    explicit Crowd(std::uint64_t nodes, Regions regions = {})
        : nodes_(nodes),
          regions_(std::move(regions)),
          planet_({.sites = sites_in(regions_, nodes),
                   .length = 1h,
                   .heal_percent = 99,
                   .weather = sim::Weather::calm(),
                   .reactors_per_node = 1},
                  [this](World& world) { return serve(world); }) {
        planet_.run([this] { return joined_ == nodes_; });
        pass(10s);
    }

    void pass(Duration time) {
        bool is_over = false;
        planet_.stage().events.schedule_in(time, [&is_over] { is_over = true; });
        while (!is_over && planet_.stage().events.run_next(planet_.ends_at())) {
        }
    }

    // Adds as many partitions as there are nodes, so each node has three more replicas.
    void add_partitions() {
        for (std::uint64_t first = 0; first < nodes_;) {
            directory::CreateKeyspace create{.name = "from" + std::to_string(first),
                                             .policy = {.replication_factor = 3},
                                             .created = {1},
                                             .placement = {}};
            for (std::uint64_t left = std::bit_floor(nodes_ - first); left > 0; --left, ++first) {
                create.placement.push_back(
                    {{1 + first}, {1 + (first + 7) % nodes_}, {1 + (first + 18) % nodes_}});
            }
            spawn({1}, ThreeNodes::submit((*this)[{1}], create));
        }
        pass(30s);
    }

    // Returns the last node that is no voter, and is or is not on the panel of `other`.
    NodeId any(NodeId other = {}, bool is_on_panel = false) {
        for (NodeId node{nodes_};; --node.value) {
            if (node != other && !state().find(node)->directory_voter &&
                std::ranges::count((*this)[node].probes.watched(), other) ==
                    (is_on_panel ? 1 : 0)) {
                return node;
            }
        }
    }

    void cut(NodeId one, NodeId other) {
        planet_.fabric().cut(one, other);
        planet_.fabric().cut(other, one);
    }
    void spawn(NodeId node, Task<void> task) { tasks_.at(node)->spawn("test", std::move(task)); }
    std::string verdict_at(NodeId node) {
        const node::Running& running = (*this)[node];
        const admin::Verdict verdict =
            admin::verdict_on(admin::gather_status(running.directory.state(), running.probes));
        return verdict.healthy ? "healthy" : verdict.text;
    }

    node::Running& operator[](NodeId node) { return *up_.at(node); }
    const std::map<NodeId, node::Running*>& up() { return up_; }
    const directory::State& state() { return up_.begin()->second->directory.state(); }
    sim::Planet& planet() { return planet_; }

private:
    Task<void> serve(World& world) {
        const std::uint64_t id = world.node().value;
        // The directory gives ids in the order of joining.
        while (id > 1 && id > joined_ && (up_.empty() || state().cluster().next_node.value < id)) {
            co_await world.sleep_for(20ms);
        }
        node::AssemblyOptions options = simulated_node(
            {id}, regions_.empty() ? "here" : std::string(regions_[(id - 1) % regions_.size()]), 3,
            {.cluster = {1}, .name = "many", .partitions = 1, .replication_factor = 3});
        options.host.log.segment_bytes = 1 << 20;
        options.host.log.zeros_ahead = 4096;
        options.pool_bytes = 64 << 10;
        EXPECT_TRUE(co_await node::run(world, std::move(options),
                                       [this](node::Running& its) { return accompany(its); }));
    }

    Task<void> accompany(node::Running& running) {
        const NodeId id = running.world.node();
        world::Scope tasks(running.world.scheduler());
        up_[id] = &running;
        tasks_[id] = &tasks;
        const OnExit on_exit([this, id] { up_.erase(id); });
        while (running.directory.state().find(id) == nullptr) {
            co_await running.world.sleep_for(20ms);
        }
        joined_ = std::max(joined_, id.value);
        co_await running.world.sleep_for(1h);
    }

    std::uint64_t nodes_;
    Regions regions_;
    std::uint64_t joined_ = 0;
    std::map<NodeId, node::Running*> up_;
    std::map<NodeId, world::Scope*> tasks_;
    sim::Planet planet_;  // Destroyed first.
};

// Returns the frames that an idle node sends and gets in a second, if it is no voter.
double idle_frames(std::uint64_t nodes) {
    constexpr int kSeconds = 10;
    Crowd crowd(nodes);
    crowd.add_partitions();
    std::map<NodeId, std::pair<double, double>> traffic;
    crowd.planet().fabric().tap = [&](NodeId from, NodeId to, ByteView payload) {
        for (const NodeId node : {from, to}) {
            traffic[node].first += 1.0 / kSeconds;
            traffic[node].second += static_cast<double>(payload.size()) / kSeconds;
        }
    };
    crowd.pass(kSeconds * 1s);
    crowd.planet().fabric().tap = {};
    std::pair<double, double> of_others;
    std::pair<double, double> of_busiest;
    for (const auto& [node, its] : traffic) {
        EXPECT_EQ(crowd.verdict_at(node), "healthy");
        of_busiest = std::max(of_busiest, its);
        if (!crowd.state().find(node)->directory_voter) {
            of_others.first += its.first / static_cast<double>(nodes - 5);
            of_others.second += its.second / static_cast<double>(nodes - 5);
        }
    }
    std::cout << fmt::format(
        "{} idle nodes, a second: {:.0f} frames and {:.0f} bytes at a node that is no voter, "
        "{:.0f} and {:.0f} at the busiest\n",
        nodes, of_others.first, of_others.second, of_busiest.first, of_busiest.second);
    return of_others.first;
}

TEST(ManyNodes, AnIdleOneAmong60HasLittleMoreWorkThanAmong30) {
    EXPECT_LE(idle_frames(60), 1.2 * idle_frames(30));
}

// `./dev scale` runs it.
TEST(ManyNodes, DISABLED_AnIdleOneAmong300HasLittleMoreWorkThanAmong30) {
    const double among_30 = idle_frames(30);
    EXPECT_GT(idle_frames(directory::kSmallClusterMax), among_30);
    EXPECT_LE(idle_frames(300), 1.2 * among_30);
}

// Returns a partition whose leader `observer` knows only by hearsay.
GroupId led_far_from(Crowd& crowd, NodeId observer) {
    const control::Probes& probes = crowd[observer].probes;
    for (const auto& [group, branch] : crowd.state().contents().branches) {
        if (std::ranges::all_of(branch.replicas, [&](const auto& at) {
                return probes.is_hearsay(at.second.node);
            })) {
            return group;
        }
    }
    ADD_FAILURE() << "all partitions are near";
    return {};
}

TEST(ManyNodes, VotersPassOnADeathAndWithoutThemNobodyElseCountsAsDown) {
    Crowd crowd(40);
    crowd.add_partitions();
    const NodeId observer = crowd.any();
    const GroupId group = led_far_from(crowd, observer);
    const NodeId dead = crowd[observer].probes.leader_of(group);
    crowd.planet().node(dead).crash();
    crowd.pass(3s);
    const NodeId next = crowd[observer].probes.leader_of(group);
    ASSERT_NE(next, dead);
    EXPECT_TRUE(crowd[next].host.find(group)->is_leader());
    crowd.pass(3s);
    EXPECT_FALSE(crowd[observer].probes.is_up(dead));
    EXPECT_GT(crowd[observer].probes.silence_of(dead), 2s);
    EXPECT_TRUE(crowd.verdict_at(observer).starts_with(fmt::format("Node {} is silent", dead)));

    for (const auto& [node, member] : crowd[observer].directory.state().contents().members) {
        if (member.directory_voter) {
            crowd.planet().node(node).crash();
        }
    }
    const auto expect_all_up = [&] {
        for (const auto& [node, running] : crowd.up()) {
            EXPECT_TRUE(crowd[observer].probes.is_up(node)) << "node " << node.value;
            EXPECT_LT(crowd[observer].probes.silence_of(node), 1s) << "node " << node.value;
        }
        EXPECT_FALSE(crowd[observer].probes.hears_of().contains(next)) << "it may be dead by now";
    };
    crowd.pass(12s);
    expect_all_up();
    EXPECT_EQ(crowd[observer].probes.leader_of(group), next);
    EXPECT_FALSE(crowd[observer].probes.is_up(dead));
    crowd.planet().node(observer).crash();
    crowd.planet().node(observer).start();
    crowd.pass(12s);
    expect_all_up();
}

TEST(ManyNodes, TwoWrongClocksThatHearOnlyEachOtherStampNothingAndAllNameThemLater) {
    Crowd crowd(30);
    const NodeId one = crowd.any();
    const std::set<NodeId> wrong{one, crowd.any(one, true)};
    for (const NodeId node : wrong) {
        crowd.planet().node(node).crash();
        crowd.planet().node(node).clock().jump(1h);
        crowd.planet().node(node).start();
        for (NodeId other{1}; other.value <= 30; ++other.value) {
            if (!wrong.contains(other)) {
                crowd.cut(node, other);
            }
        }
    }
    crowd.pass(15s);
    EXPECT_TRUE(crowd[one].probes.clocks().offset_of(*wrong.begin()));
    EXPECT_TRUE(crowd[one].clock.asks());
    crowd.planet().fabric().mend_everything();
    crowd.pass(5s);
    EXPECT_FALSE(crowd[one].clock.asks());
    for (const auto& [node, running] : crowd.up()) {
        EXPECT_EQ(running->probes.clocks().off(), wrong) << "node " << node.value;
        EXPECT_LT(running->clock.last().physical(),
                  sim::true_wall(crowd.planet().stage().now()) + 2s);
    }
}

TEST(ManyNodes, SlowPulsesLengthenNoLease) {
    Crowd crowd(30);
    crowd.add_partitions();
    const GroupId group = led_far_from(crowd, crowd.any());
    const NodeId old = crowd[{1}].probes.leader_of(group);
    multiraft::Host& host = crowd[old].host;
    const auto has_lease = [&] { return host.lease_index(group).has_value(); };
    ASSERT_TRUE(host.find(group)->core.is_asleep());
    int leased_ms = 0;
    for (int ms = 0; ms < 2000 || !has_lease(); ++ms, crowd.pass(1ms)) {
        leased_ms += has_lease() ? 1 : 0;
        ASSERT_LT(ms, 3000);
    }
    EXPECT_TRUE(host.find(group)->core.is_asleep());
    EXPECT_LT(leased_ms, 1500) << "the lease has no gaps";
    for (NodeId other{1}; other.value <= 30; ++other.value) {
        crowd.cut(old, other);
    }
    const auto succeeds = [&](const auto& at) {
        const multiraft::GroupView* const there = at.second->host.find(group);
        return at.first != old && there != nullptr && there->is_leader();
    };
    for (int ms = 0; std::ranges::none_of(crowd.up(), succeeds); ++ms, crowd.pass(1ms)) {
        ASSERT_LT(ms, 1500) << "no successor";
    }
    EXPECT_FALSE(has_lease());
}

Task<void> keep_calling(node::Running& running, NodeId node, bool& was_answered) {
    for (;; co_await running.world.sleep_for(50ms)) {
        was_answered = co_await running.directory.is_answering(
            node, time::Budget::starting(running.world.mono_now(), 1s));
    }
}

TEST(ManyNodes, BeyondItsPanelANodeKnowsTheDistanceAndFindsADetour) {
    bool was_answered = false;
    Crowd crowd(36, three_continents());
    const NodeId here = crowd.any();
    const NodeId far{here.value - 1};
    ASSERT_TRUE(crowd[here].probes.is_hearsay(far));
    const Duration trip = 2 * crowd.planet().fabric().link(here, far).delay;
    const auto measured = crowd[here].host.measured_round_trip(world::control_address(far));
    EXPECT_GE(measured, trip);
    EXPECT_LE(measured, trip * 5 / 4);

    crowd.cut(here, far);
    crowd.spawn(here, keep_calling(crowd[here], far, was_answered));
    crowd.pass(4s);
    for (int second = 0; second < 15; ++second, crowd.pass(1s)) {
        EXPECT_TRUE(was_answered) << second;
    }
    EXPECT_EQ(crowd.verdict_at(here), "healthy");
    const NodeId near = crowd.any(here, true);
    crowd.cut(here, near);
    crowd.pass(10s);
    EXPECT_TRUE(crowd.verdict_at({1}).contains("do not hear each other")) << crowd.verdict_at({1});
}

}  // namespace
}  // namespace distkv::scenario::test
