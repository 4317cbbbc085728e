// A region that the home cannot reach gets its writes through another region. Relayed writes must
// not seem more recent than they are.
#include <gtest/gtest.h>

#include "scenario/nodes/three_nodes_test.h"

namespace distkv::scenario::test {
namespace {

constexpr Duration kCut = 20s;

class Branches : public ThreeNodes {
public:
    explicit Branches(std::uint64_t seed)
        : ThreeNodes(seed, kCut + 15s, three_continents(), true) {}

    // Returns for each home how far this region has followed its log.
    std::map<GroupId, std::uint64_t> taken_in(NodeId region) {
        std::map<GroupId, std::uint64_t> taken;
        const node::Running& there = *running(region.value);
        for (const GroupId group : there.host.groups()) {
            const auto* const machine = there.store.find(group);
            if (machine != nullptr && !machine->now().state.is_home()) {
                taken[machine->now().followed.source] = machine->now().followed.index;
            }
        }
        return taken;
    }

    // The greatest and least age among a region's branches, and how many know their age.
    struct Ages {
        std::size_t known = 0;
        Duration greatest{0};
        Duration least{24h};
    };
    Ages ages_in(NodeId region) {
        Ages ages;
        const node::Running& there = *running(region.value);
        for (const GroupId group : there.host.groups()) {
            const auto* const machine = there.store.find(group);
            if (machine == nullptr || machine->now().state.is_home()) {
                continue;
            }
            if (const auto age = there.partitions.replicas.age_of(group)) {
                ++ages.known;
                ages.greatest = std::max(ages.greatest, *age);
                ages.least = std::min(ages.least, *age);
            }
        }
        return ages;
    }
};

TEST(Relay, WhatTheHomeCannotSendComesThroughAnotherRegion) {
    for (std::uint64_t seed = 1; seed <= 3; ++seed) {
        Branches planet(seed);
        planet.at(kCut, [&](ThreeNodes&) { planet.cut(kVirginia, kTokyo); });
        for (const Duration later : {5s, 14s}) {
            planet.at(kCut + later, [&, seed, later](ThreeNodes&) {
                const Branches::Ages ages = planet.ages_in(kTokyo);
                EXPECT_EQ(ages.known, 8U) << "seed " << seed;
                EXPECT_LE(ages.greatest / 1ms, 2000) << "seed " << seed << ", " << later / 1s;
            });
        }
        planet.run();
    }
}

Task<void> put_large(node::Running& running) {
    RespClient client(running.world);
    EXPECT_TRUE((co_await client.connect("node-1:6379", 2s)).has_value());
    const auto said =
        co_await client.ask({"SET", "large", std::string(std::size_t{2} << 20, 'x')}, 20s);
    EXPECT_TRUE(said.has_value());
}

// An entry that is larger than an answer must not stop the relay. Once both regions are cut off
// from the home, the one that lags catches up from the other.
TEST(Relay, BothEndUpWithWhatTheForemostHad) {
    Branches planet(1);
    planet.at(kCut, [&](ThreeNodes&) { planet.cut(kVirginia, kTokyo); });
    planet.spawn_at(kCut + 3s, kVirginia.value, put_large);
    planet.at(kCut + 6s, [&](ThreeNodes&) { planet.cut(kVirginia, kIreland); });
    planet.at(kCut + 14s,
              [&](ThreeNodes&) { EXPECT_EQ(planet.taken_in(kTokyo), planet.taken_in(kIreland)); });
    planet.run();
}

TEST(Relay, ARegionThatLeavesKeepsNothingAndComesBackWithEverything) {
    Branches planet(1);
    planet.set_regions_at(kCut, kVirginia.value, {"us-east", "eu-west"});
    planet.at(kCut + 5s, [&](ThreeNodes&) {
        EXPECT_TRUE(planet.taken_in(kTokyo).empty());
        EXPECT_EQ(planet.ages_in(kIreland).known, 8U);
        planet.spawn(kVirginia.value,
                     ThreeNodes::set_regions(*planet.running(kVirginia.value), three_continents()));
    });
    planet.at(kCut + 14s, [&](ThreeNodes&) { EXPECT_EQ(planet.ages_in(kTokyo).known, 8U); });
    planet.run();
}

// The home goes on alone. The other two stay as old as the cut, whatever they relay to each other.
Duration youngest_when_home_is_cut_off() {
    Branches planet(1);
    Duration youngest{0};
    planet.at(kCut, [&](ThreeNodes&) {
        planet.cut(kVirginia, kIreland);
        planet.cut(kVirginia, kTokyo);
    });
    planet.at(kCut + 14s, [&](ThreeNodes&) {
        EXPECT_EQ(planet.ages_in(kTokyo).known, 8U);
        youngest = std::min(planet.ages_in(kIreland).least, planet.ages_in(kTokyo).least);
    });
    planet.run();
    return youngest;
}

TEST(Relay, NothingBecomesYoungerOnTheWay) {
    EXPECT_GE(youngest_when_home_is_cut_off(), 14s);
}

#if DISTKV_MUTANTS
TEST(RelayMutants, WhatPassesForCurrentIsNoticed) {
    const base::PlantedBug bug("replication_relays_as_current");
    EXPECT_LT(youngest_when_home_is_cut_off(), 14s);
}
#endif

}  // namespace
}  // namespace distkv::scenario::test
