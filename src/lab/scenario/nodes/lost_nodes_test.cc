// Tests what operators and clients notice when nodes are lost for good.
#include <gtest/gtest.h>

#include "scenario/cluster/run.h"
#include "scenario/nodes/three_nodes_test.h"
#include "scenario/swarm_test.h"

namespace distkv::scenario::test {
namespace {

// Nodes join one after the other.
Duration formed_after(std::size_t nodes) {
    return 2s + 4s * nodes;
}

// A cluster with an operator, who asks from the machine of the last node. Times count from when it
// has formed.
class Operated : public ThreeNodes {
public:
    Operated(Duration length, const Regions& regions)
        : ThreeNodes(1, formed_after(regions.size()) + length, regions, true),
          last_(regions.size()) {}

    void then(Duration after, std::function<void(ThreeNodes&)> what) {
        at(formed_after(last_) + after, std::move(what));
    }
    void crash_at(Duration after, std::uint64_t node) {
        then(after, [node](ThreeNodes& its) { its.planet().node({node}).crash(); });
    }

    const admin::HttpCallResult& ask(Duration after, const char* method, const char* target,
                                     const char* body = "") {
        return ask_at(formed_after(last_) + after, last_,
                      {.method = method, .target = target, .body = body, .is_json = true}, 10s);
    }

    // Returns the nodes that vote in the directory's group, and expects that it wants just these.
    std::vector<std::uint64_t> voters() {
        const node::Running& node = *running(1);
        const raft::Membership& group =
            node.host.find(directory::kDirectoryGroup)->core.membership();
        std::vector<std::uint64_t> voters;
        for (const auto& [id, member] : node.directory.state().contents().members) {
            const bool votes = group.is_voter(member.directory_replica);
            EXPECT_EQ(member.directory_voter, votes) << "node " << id.value;
            if (votes) {
                voters.push_back(id.value);
            }
        }
        return voters;
    }

private:
    std::uint64_t last_;
};

// Nodes 1 to 3 are in the first region. Nodes 1, 2, 4, 5 and 7 vote.
// The second region fails, so the directory keeps its leader and notices each node in turn.
void expect_to_outlast(const std::function<void(Operated&, Duration, std::uint64_t)>& fail,
                       Duration gap) {
    const Duration settled = 2 * gap + 7s;
    Operated planet(settled + 3s, regions_of(3));
    planet.then(0s, [&](ThreeNodes&) {
        EXPECT_EQ(planet.voters(), (std::vector<std::uint64_t>{1, 2, 4, 5, 7}));
    });
    for (const int turn : {0, 1, 2}) {
        fail(planet, turn * gap, 4 + turn);
    }
    const auto& available = planet.ask(settled, "GET", "/v1/bdbs/1/availability");
    const auto& status = planet.ask(settled, "GET", "/v1/cluster");
    planet.then(settled, [&](ThreeNodes&) {
        const auto voters = planet.voters();
        EXPECT_EQ(voters.size(), 5);
        EXPECT_EQ(std::ranges::count_if(voters, [](auto node) { return node >= 4 && node <= 6; }),
                  1);
    });
    planet.crash_at(settled + 100ms, 7);
    const auto& changed =
        planet.ask(settled + 1s, "PUT", "/v1/keyspaces/default/history", R"({"history":"1h"})");
    planet.run();
    EXPECT_EQ(available.status, 200) << available.body;
    EXPECT_FALSE(status.body.contains("no majority")) << status.body.substr(0, 200);
    EXPECT_EQ(changed.status, 200) << "after one more death: " << changed.body;
}

TEST(LostNodesLong, TheDirectoryOutlastsARegionThatDiesNodeByNode) {
    expect_to_outlast(&Operated::crash_at, 500ms);
}

// Their probes still arrive, so they seem to be up.
TEST(LostNodesLong, TheDirectoryOutlastsARegionThatGoesDeafNodeByNode) {
    const auto deafen = [](Operated& planet, Duration after, std::uint64_t node) {
        planet.then(after, [node](ThreeNodes& its) {
            for (std::uint64_t other = 1; other <= 9; ++other) {
                if (other != node) {
                    its.planet().fabric().cut({other}, {node});
                }
            }
        });
    };
    expect_to_outlast(deafen, 500ms);
}

TEST(LostNodes, TheStandbyOfADeadHomeKeepsItsCopy) {
    const Regions regions = three_continents();
    Operated planet(20s, regions);
    planet.keep_defaults();
    const auto& manual = planet.ask(4s, "PUT", "/v1/keyspaces/default/failover?forced=true",
                                    R"({"failover":"manual"})");
    planet.crash_at(8s, 1);
    const std::string others = fmt::format(R"({{"regions":["{}","{}"]}})", regions[0], regions[2]);
    const auto& dropped =
        planet.ask(8200ms, "PUT", "/v1/keyspaces/default/regions?forced=true", others.c_str());
    planet.run();
    EXPECT_EQ(manual.status, 200) << manual.body;
    EXPECT_EQ(dropped.status, 400);
    EXPECT_TRUE(dropped.body.contains("may have the only copy")) << dropped.body;
}

TEST(LostNodes, AdminVerbsWaitForAnElectionOfTheDirectory) {
    Operated planet(8s, three_continents());
    planet.then(0s,
                [](ThreeNodes& its) { EXPECT_NE(its.running(1)->directory.leads_in_term(), 0); });
    planet.crash_at(0s, 1);
    const auto& set =
        planet.ask(10ms, "PUT", "/v1/keyspaces/default/history", R"({"history":"1h"})");
    const auto& orphans = planet.ask(10ms, "GET", "/v1/orphans");
    planet.run();
    EXPECT_EQ(set.status, 200) << set.body;
    EXPECT_EQ(orphans.status, 200) << orphans.body;
}

TEST(LostNodes, AKeyspaceSaysThatTheDirectoryHasNoMajority) {
    Operated planet(8s, three_continents());
    planet.crash_at(0s, 1);
    planet.crash_at(0s, 2);
    const auto& list = planet.ask(5s, "GET", "/v1/keyspaces");
    planet.run();
    EXPECT_TRUE(list.body.contains(R"("protection":"no majority")")) << list.body;
}

TEST(LostNodes, ADroppedKeyspaceIsCreatedAgainWhileARegionIsDead) {
    constexpr const char* kShop = R"({"name":"shop","partitions":2})";
    Operated planet(13s, three_continents());
    planet.ask(-4s, "POST", "/v1/keyspaces", kShop);
    const auto& old = planet.ask(-2s, "PUT", "/v1/kv/shop/old", "1");
    planet.crash_at(0s, 1);  // The home, which counts as up for four more seconds.
    planet.ask(10ms, "DELETE", "/v1/keyspaces/shop");
    planet.ask(2500ms, "POST", "/v1/keyspaces", R"({"name":"early","partitions":1})");
    const auto& early = planet.ask(9s, "PUT", "/v1/kv/early/new", "1");
    const auto& created = planet.ask(6s, "POST", "/v1/keyspaces", kShop);
    const auto& written = planet.ask(9s, "PUT", "/v1/kv/shop/new", "1");
    const auto& read = planet.ask(9s, "GET", "/v1/kv/shop/old");
    planet.run();
    EXPECT_EQ(old.status / 100, 2) << old.body;
    EXPECT_EQ(early.status / 100, 2) << early.body;
    EXPECT_EQ(created.status, 200) << created.body;
    EXPECT_EQ(written.status / 100, 2) << written.body;
    EXPECT_EQ(read.status, 404) << read.body;
}

// The swarm's own checks say whether the copy is back, and has what the home has.
TEST(LostNodesLong, ARegionWithEmptyDisksGetsItsCopyAgain) {
    // In some seeds other disasters leave no moment at which the directory can spare the region.
    for (std::uint64_t seed = 5, replaced = 0; replaced < 3; seed += 10) {
        ASSERT_LT(seed, 60U);
        const ClusterReport report = run_cluster({.seed = seed,
                                                  .nodes = 3,
                                                  .calm = true,
                                                  .regions = three_continents(),
                                                  .branches = true,
                                                  .disasters = true,
                                                  .length = 120s});
        replaced += report.figures.at("dead nodes removed");
        EXPECT_EQ(first_violation(report), "") << "seed " << seed;
        EXPECT_EQ(report.unfinished, std::vector<std::string>{}) << "seed " << seed;
    }
}

}  // namespace
}  // namespace distkv::scenario::test
