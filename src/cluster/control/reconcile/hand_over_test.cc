// A node that is about to stop hands over every group that another node can lead.
#include "control/reconcile/hand_over.h"

#include <gtest/gtest.h>

#include "multiraft/blob_machine.h"
#include "sim/planet.h"
#include "world/scope.h"
#include "world/switchboard.h"

namespace distkv::control {
namespace {

constexpr GroupId kOfAll{1};
constexpr std::uint64_t kNodes = 3;

class Nothing : public multiraft::BlobMachine {
public:
    using BlobMachine::BlobMachine;

protected:
    void clear() override {}
    void apply_one(const raft::Entry&) override {}
    [[nodiscard]] Bytes encode() const override { return "nothing"; }
    Result<void> decode(ByteView) override { return {}; }
};

// Returns a group of all nodes, and a group of this node alone.
std::vector<multiraft::GroupSpec> groups_of(World& world) {
    const raft::ReplicaId self{world.node().value};
    raft::Membership all;
    for (std::uint64_t id = 1; id <= kNodes; ++id) {
        all.voters.push_back({.id = {id}});
    }
    return {{.group = kOfAll, .replica = self, .membership = all},
            {.group = {1 + self.value}, .replica = self, .membership = {.voters = {{.id = self}}}}};
}

Task<void> run_host(multiraft::Host& host) {
    EXPECT_TRUE((co_await host.run()).has_value());
}

bool leads(const multiraft::Host& host, GroupId group) {
    return host.find(group)->is_leader();
}

struct Seen {
    int handed_over = 0;
    std::size_t left = 0;
    std::set<NodeId> leaders;  // Of the shared group, after the hand-over.
};

Task<void> live(World& world, Seen& seen) {
    auto host = co_await multiraft::Host::open(
        world, {},
        {.address_of = [](GroupId, raft::ReplicaId id) -> std::optional<world::Address> {
             return world::Address{{id.value}, {0}};
         },
         .make_machine =
             [&world](GroupId group, raft::ReplicaId) {
                 return std::make_unique<Nothing>(world, "groups/" + to_string(group));
             }});
    CHECK(host.has_value());
    world::Switchboard switchboard(world);
    switchboard.connect(world::FrameFormat::kGroups,
                        [&host](const world::Frame& frame) { (*host)->receive(frame); });
    world::Scope actors(world.scheduler());
    actors.spawn("frames", switchboard.run());
    actors.spawn("host", run_host(**host));
    for (const multiraft::GroupSpec& spec : groups_of(world)) {
        EXPECT_TRUE((co_await (*host)->create(spec)).has_value());
    }
    co_await world.sleep_for(10s);
    if (leads(**host, kOfAll)) {
        ++seen.handed_over;
        const auto how_far = [](GroupId, raft::ReplicaId) { return 1ms; };
        seen.left = co_await hand_over(world, **host, how_far, world.mono_now() + 5s);
        EXPECT_FALSE(leads(**host, kOfAll));
    }
    co_await world.sleep_for(6s);
    if (leads(**host, kOfAll)) {
        seen.leaders.insert(world.node());
    }
    co_await world.sleep_for(1h);
}

TEST(HandOver, OthersLeadWhatTheyCan) {
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
        Seen seen;
        sim::Planet planet({.seed = seed,
                            .sites = {{"a", {}}, {"b", {}}, {"c", {}}},
                            .length = 20s,
                            .heal_percent = 99,
                            .weather = sim::Weather::calm(),
                            .reactors_per_node = 1},
                           [&seen](World& world) { return live(world, seen); });
        planet.run();
        EXPECT_EQ(seen.handed_over, 1) << "seed " << seed;
        EXPECT_EQ(seen.left, 1U) << "the group that nobody else has; seed " << seed;
        EXPECT_EQ(seen.leaders.size(), 1U) << "seed " << seed;
    }
}

}  // namespace
}  // namespace distkv::control
