// Three nodes stand in Virginia, Ireland and Tokyo. These tests check what their clients notice
// when a continent dies, a cable is cut or a node restarts.

#include <gtest/gtest.h>

#include "scenario/nodes/three_nodes_test.h"

namespace distkv::scenario::test {
namespace {

constexpr Duration kTroubleBegins = 25s;

// One-way delays, as measured between the regions of a cloud.
struct Ways {
    Duration virginia_ireland = 40ms;
    Duration virginia_tokyo = 72ms;
    Duration ireland_tokyo = 106ms;
};

class Continents : public ThreeNodes {
public:
    Continents(std::uint64_t seed, Duration length, const Ways& ways = {})
        : ThreeNodes(seed, length, three_continents()) {
        set_delay(kVirginia, kIreland, ways.virginia_ireland);
        set_delay(kVirginia, kTokyo, ways.virginia_tokyo);
        set_delay(kIreland, kTokyo, ways.ireland_tokyo);
    }

    // Returns the partitions that this node leads, without the directory's group.
    [[nodiscard]] std::set<GroupId> led_in(NodeId place) {
        std::set<GroupId> led;
        if (const node::Running* its = running(place.value)) {
            for (const GroupId group : its->host.groups()) {
                if (group != control::kDirectoryGroup && its->host.find(group)->is_leader()) {
                    led.insert(group);
                }
            }
        }
        return led;
    }

    // Returns the sum of the terms of all groups on this node.
    [[nodiscard]] std::uint64_t terms_in(NodeId place) {
        std::uint64_t terms = 0;
        for (const GroupId group : running(place.value)->host.groups()) {
            if (group != directory::kDirectoryGroup) {  // Its terms come from the clock.
                terms += running(place.value)->host.find(group)->core.term();
            }
        }
        return terms;
    }
};

constexpr std::size_t kPartitions = 8;

TEST(Continents, SurvivorsFarApartAgreeOnLeaders) {
    for (std::uint64_t seed = 1; seed <= 12; ++seed) {
        Continents cluster(seed, kTroubleBegins + 11s, {.ireland_tokyo = 300ms});
        std::uint64_t terms = 0;
        cluster.at(kTroubleBegins, [&](ThreeNodes& its) {
            terms = cluster.terms_in(kIreland);
            its.planet().node(kVirginia).crash();
        });
        cluster.at(kTroubleBegins + 10s, [&](ThreeNodes&) {
            EXPECT_EQ(cluster.led_in(kIreland).size() + cluster.led_in(kTokyo).size(), kPartitions)
                << "seed " << seed;
            EXPECT_LE(cluster.terms_in(kIreland) - terms, 7U) << "seed " << seed;
        });
        cluster.run();
    }
}

TEST(Continents, LeadersGoToTheNearestPlaceAndComeBack) {
    std::size_t went_far = 0;
    std::size_t went = 0;
    for (std::uint64_t seed = 1; seed <= 8; ++seed) {
        Continents cluster(seed, kTroubleBegins + 20s);
        std::set<GroupId> home;
        std::set<GroupId> of_tokyo;
        cluster.at(kTroubleBegins, [&](ThreeNodes& its) {
            home = cluster.led_in(kVirginia);
            of_tokyo = cluster.led_in(kTokyo);
            EXPECT_GE(home.size(), 2U);
            its.planet().node(kVirginia).crash();
        });
        cluster.at(kTroubleBegins + 6s, [&](ThreeNodes&) {
            EXPECT_EQ(cluster.led_in(kIreland).size() + cluster.led_in(kTokyo).size(), kPartitions)
                << "seed " << seed;
            went += home.size();
            went_far += cluster.led_in(kTokyo).size() - of_tokyo.size();
        });
        cluster.at(kTroubleBegins + 8s,
                   [](ThreeNodes& its) { its.planet().node(kVirginia).start(); });
        cluster.run();
        EXPECT_EQ(cluster.led_in(kVirginia), home) << "seed " << seed;
    }
    EXPECT_LE(went_far, went / 4) << "of " << went;
}

TEST(Continents, ACutCableIsNamedAndKeepsNobodyWaiting) {
    for (std::uint64_t seed = 1; seed <= 4; ++seed) {
        Continents cluster(seed, kTroubleBegins + 18s);
        cluster.at(kTroubleBegins, [](ThreeNodes& its) { its.cut(kVirginia, kIreland); });
        cluster.at(kTroubleBegins + 11s, [seed](ThreeNodes& its) {
            for (std::uint64_t node = 1; node <= kServers; ++node) {
                const admin::Verdict said = its.verdict_at(node);
                EXPECT_TRUE(said.text.starts_with("Nodes 1 and 2 do not hear each other"))
                    << "seed " << seed << ", node " << node << ": " << said.text;
            }
        });
        cluster.at(kTroubleBegins + 12s, [](ThreeNodes& its) { its.mend(kVirginia, kIreland); });
        cluster.run();
        EXPECT_LE(cluster.expect_all_write(50, kTroubleBegins, kTroubleBegins + 18s), 1500)
            << "seed " << seed;
        cluster.expect_healthy_from(kTroubleBegins);
    }
}

TEST(Continents, ARestartIsHardlyNoticedFarAway) {
    for (std::uint64_t seed = 1; seed <= 6; ++seed) {
        const NodeId leaver{1 + seed % kServers};
        Continents cluster(seed, kTroubleBegins + 20s);
        cluster.at(kTroubleBegins, [leaver](ThreeNodes& its) { its.planet().node(leaver).stop(); });
        cluster.at(kTroubleBegins + 6s,
                   [leaver](ThreeNodes& its) { its.planet().node(leaver).start(); });
        cluster.run();
        EXPECT_LE(cluster.expect_all_write(0, kTroubleBegins, kTroubleBegins + 20s, leaver.value),
                  1500)
            << "seed " << seed;
    }
}

// Every round trip takes a third of a second, so a write after a pause takes over a second.
TEST(Continents, NobodyGivesUpWhatOnlyTakesItsTime) {
    for (std::uint64_t seed = 1; seed <= 4; ++seed) {
        Continents cluster(seed, kTroubleBegins + 30s, {170ms, 170ms, 170ms});
        std::map<std::uint64_t, std::uint64_t> retries;
        const auto retries_of = [&](std::uint64_t node) {
            return cluster.running(node)->coordinator.counts().retries;
        };
        cluster.at(kTroubleBegins + 15s, [&](ThreeNodes&) {
            for (std::uint64_t node = 1; node <= kServers; ++node) {
                retries[node] = retries_of(node);
            }
        });
        cluster.run();
        for (const auto& [node, before] : retries) {
            EXPECT_EQ(retries_of(node), before) << "seed " << seed << ", node " << node;
        }
    }
}

}  // namespace
}  // namespace distkv::scenario::test
