// Tests what becomes of keyspaces that are told nothing, on a cluster with several regions.
#include <gtest/gtest.h>

#include "admin/keyspaces/new_keyspace.h"
#include "scenario/nodes/three_nodes_test.h"

namespace distkv::scenario::test {
namespace {

class Untold : public ThreeNodes {
public:
    explicit Untold(Duration length) : ThreeNodes(1, length, three_continents(), true) {
        keep_defaults();
    }

    // Returns the status and the body of the node's answer.
    Task<std::string> ask(std::uint64_t node, std::string method, std::string target,
                          std::string body = "") {
        const admin::HttpQuestion question{
            .method = std::move(method), .target = std::move(target), .body = std::move(body)};
        const auto said = co_await ask_http(running(node)->world, node, question, 10s);
        co_return std::to_string(said.status) + " " + said.body;
    }

    Task<void> expect(std::string part, std::uint64_t node, std::string method, std::string target,
                      std::string body = "") {
        const std::string said = co_await ask(node, method, target, std::move(body));
        EXPECT_TRUE(said.contains(part)) << method << " " << target << ": " << said;
    }

    void expect_no_group_stretched() {
        const directory::State& state = running(1)->directory.state();
        for (const auto& [group, branch] : state.contents().branches) {
            const auto region = state.find(branch.replicas.begin()->second.node)->region;
            for (const auto& [id, replica] : branch.replicas) {
                ASSERT_EQ(state.find(replica.node)->region, region) << "group " << group.value;
            }
        }
    }
};

// The home dies in the moment in which the first write of a keyspace is acknowledged.
TEST(Defaults, EveryKeyspaceSurvivesItsHome) {
    for (const std::string name : {"default", "db1", "shop"}) {
        Untold planet(30s);
        planet.act(10s, 3, [&](node::Running&) -> Task<void> {
            const std::string key = "/v1/kv/" + name + "/a";
            if (name == "shop") {
                co_await planet.expect("200", 3, "POST", "/v1/keyspaces",
                                       R"({"name":"shop","partitions":4})");
            }
            co_await planet.expect("201", 3, "PUT", key, "one");
            planet.at(0s, [](ThreeNodes& its) { its.planet().node({1}).crash(); });
            co_await planet.running(3)->world.sleep_for(1ms);
            co_await planet.expect("200 one", 3, "GET", key + "?level=strong");
            co_await planet.expect("204", 3, "PUT", key, "two");
            co_await planet.running(3)->world.sleep_for(3s);
            co_await planet.expect("has failed over from us-east", 3, "GET", "/v1/cluster");
            co_await planet.expect(R"("regions":[{"region":"EU-WEST",)", 3, "GET", "/stats");
        });
        planet.run();
    }
}

// The usual home must not lead the directory, or the election would outlast the doubt about it.
TEST(Defaults, AKeyspaceThatIsCreatedJustAfterADeathGetsALivingHome) {
    for (const std::string name : {"db1", "shop"}) {
        Untold planet(60s);
        planet.act(10s, 3, [&](node::Running& node) -> Task<void> {
            co_await planet.expect("200", 3, "PUT", "/v1/keyspaces/default/home",
                                   R"({"home":"eu-west"})");
            co_await node.world.sleep_for(4s);
            EXPECT_EQ(planet.running(2)->directory.leads_in_term(), 0U);
            planet.at(0s, [](ThreeNodes& its) { its.planet().node(kIreland).crash(); });
            co_await node.world.sleep_for(1ms);
            if (name == "shop") {
                co_await planet.expect("200", 3, "POST", "/v1/keyspaces",
                                       R"({"name":"shop","partitions":1})");
            }
            co_await planet.expect("201", 3, "PUT", "/v1/kv/" + name + "/a", "one");
        });
        planet.play();
    }
}

TEST(Defaults, TheDeathOfARegionsSecondNodeFailsNothingOver) {
    Regions regions = three_continents();
    regions.push_back(regions.front());
    ThreeNodes planet(1, 60s, regions, true);
    planet.keep_defaults();
    planet.act(15s, 1, [&](node::Running& node) -> Task<void> {
        const directory::State& state = node.directory.state();
        co_await ThreeNodes::submit(
            node, admin::planned({.name = "shop", .partitions = 2}, node.clock, state, node.probes)
                      .value());
        co_await node.world.sleep_for(3s);
        EXPECT_EQ(planet.verdict_at(1).text, "Healthy: 4 nodes up.");
        planet.at(0s, [](ThreeNodes& its) { its.planet().node({4}).crash(); });
        co_await node.world.sleep_for(8s);
        for (const auto& [group, branch] : state.contents().branches) {
            EXPECT_EQ(branch.is_home(), branch.region == state.find(kVirginia)->region);
        }

        // The second node can still replace the first.
        planet.at(0s, [](ThreeNodes& its) { its.planet().node({4}).start(); });
        co_await ThreeNodes::submit(node, directory::Drain{kVirginia});
        while (!state.branches_on(kVirginia).empty()) {
            co_await node.world.sleep_for(1s);
        }
    });
    planet.play();
}

// The others' last probes to the node were lost, and they send the next ones seconds later.
// Returns how often it has planned meanwhile.
int plans_while_unheard(Duration starts_at) {
    Untold planet(20s);
    planet.at(10s, [](ThreeNodes& its) { its.planet().node({3}).crash(); });
    planet.at(starts_at, [](ThreeNodes& its) { its.planet().node({3}).start(); });
    int plans = 0;
    for (Duration when = starts_at + 100ms; when < 14s; when += 10ms) {
        planet.at(when, [&](ThreeNodes& its) {
            node::Running* const node = its.running(3);
            if (node == nullptr || !node->probes.clocks().offset_of({1})) {
                return;
            }
            const auto plan = admin::planned({.name = "shop", .partitions = 1}, node->clock,
                                             node->directory.state(), node->probes);
            if (plan && !node->probes.heard_ago({1})) {
                ++plans;
                EXPECT_EQ(plan->regions.at(0), directory::RegionId{1});
            }
        });
    }
    planet.run();
    return plans;
}

TEST(Defaults, ANodeThatHasJustStartedChoosesTheUsualHome) {
    int plans = 0;
    for (Duration at = 10200ms; at < 12s; at += 200ms) {
        plans += plans_while_unheard(at);
    }
    EXPECT_GT(plans, 0);
}

TEST(Defaults, ADatabaseIsReadInTheNearestRegion) {
    Untold planet(20s);
    planet.act(10s, 3, [&](node::Running&) -> Task<void> {
        co_await planet.expect("201", 3, "PUT", "/v1/kv/db1/a", "one");
        co_await planet.running(3)->world.sleep_for(2s);
        planet.planet().fabric().cut({3}, {1});
        planet.planet().fabric().cut({3}, {2});
        co_await planet.expect("200 one", 3, "GET", "/v1/kv/db1/a");
    });
    planet.run();
}

TEST(Defaults, KeyspacesFollowNewRegionsAndLoseNoWrite) {
    Untold planet(30s);
    for (const std::uint64_t node : {2, 3}) {
        planet.at(1ms, [node](ThreeNodes& its) { its.planet().node({node}).crash(); });
        // Node 2 must have joined when node 3 starts: ids are given in the order of arrival.
        planet.at(node == 2 ? 6s : 12s,
                  [node](ThreeNodes& its) { its.planet().node({node}).start(); });
    }
    for (Duration when = 5s; when < 18s; when += 20ms) {
        planet.at(when, [&](ThreeNodes&) { planet.expect_no_group_stretched(); });
    }
    int written = 0;
    planet.act(4s, 1, [&](node::Running&) -> Task<void> {
        for (const char* body : {R"({"name":"pinned","partitions":1,"regions":["us-east"]})",
                                 R"({"name":"exact","partitions":1,"level":"strong"})"}) {
            co_await planet.expect("200", 1, "POST", "/v1/keyspaces", body);
        }
        for (; planet.planet().stage().now().time_since_epoch() < 16s; ++written) {
            co_await planet.expect("201", 1, "PUT", "/v1/kv/db1/" + std::to_string(written), "x");
            co_await planet.running(1)->world.sleep_for(20ms);
        }
    });
    planet.act(20s, 3, [&](node::Running&) -> Task<void> {
        EXPECT_GT(written, 100);
        const std::string everywhere = R"("regions":["us-east","eu-west","asia-pac"])";
        for (const std::string name : {"default", "db1", "exact"}) {
            const std::string told = co_await planet.ask(3, "GET", "/v1/keyspaces/" + name);
            EXPECT_TRUE(told.contains(everywhere) && told.contains(R"("protected")")) << told;
            EXPECT_EQ(told.contains(R"("level":"session")"), name != "exact") << told;
        }
        co_await planet.expect(R"("one region")", 3, "GET", "/v1/keyspaces/pinned");
        for (int key = 0; key < written; ++key) {
            co_await planet.expect("200 x", 3, "GET", "/v1/kv/db1/" + std::to_string(key));
        }
    });
    planet.run();
}

TEST(Defaults, LessProtectionNeedsConsent) {
    Untold planet(25s);
    planet.act(10s, 1, [&](node::Running&) -> Task<void> {
        const std::string path = "/v1/keyspaces/default";
        const std::pair<std::string, std::string> lower[] = {
            {"regions", R"(["us-east","eu-west"])"},
            {"failover", R"("manual")"},
            {"failover", R"("always")"},
            {"replication", "1"},
            {"acknowledge", R"("async")"}};
        const std::string rest = R"("level":"session","on_partition":"cp","versions_behind":0,)"
                                 R"("maxmemory":0,"maxmemory-policy":)"
                                 R"("noeviction","acknowledge":"semi-sync")";
        for (const auto& [name, value] : lower) {
            const std::string target = "/v1/keyspaces/default/" + name;
            const std::string body = ("{\"" + name + "\":").append(value).append("}");
            co_await planet.expect("lowers-protection", 1, "PUT", target, body);
            co_await planet.expect(rest, 1, "GET", path);
            co_await planet.expect(R"("changed":true)", 1, "PUT", target + "?forced=true", body);
        }
        co_await planet.expect("200", 1, "PUT", path + "/acknowledge", R"({"acknowledge":"sync"})");
        co_await planet.expect("200", 1, "PUT", path + "/failover", R"({"failover":"lossless"})");
        co_await planet.expect(R"("regions":["us-east","eu-west"],"spreads":false)", 1, "GET",
                               path);
    });
    planet.run();
}

}  // namespace
}  // namespace distkv::scenario::test
