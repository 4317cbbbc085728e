// Tests what operators and clients notice when nodes are lost for good.
#include <list>

#include <gtest/gtest.h>

#include "admin/http_call.h"
#include "scenario/cluster/run.h"
#include "scenario/nodes/three_nodes_test.h"
#include "scenario/swarm_test.h"

namespace distkv::scenario::test {
namespace {

using base::NodeId;

// Nodes join one after the other.
time::Duration formed_after(std::size_t nodes) {
    return 2s + 4s * nodes;
}

// A cluster with an operator, who asks from the machine of the last node. Times count from when it
// has formed.
class Operated : public ThreeNodes {
public:
    Operated(time::Duration length, const Regions& regions)
        : ThreeNodes(1, formed_after(regions.size()) + length, regions, true),
          last_(regions.size()) {}

    void then(time::Duration after, std::function<void(ThreeNodes&)> what) {
        at(formed_after(last_) + after, std::move(what));
    }
    void crash_at(time::Duration after, std::uint64_t node) {
        then(after, [node](ThreeNodes& its) { its.planet().node({node}).crash(); });
    }

    // The result has the status and the body, once the node has answered.
    const std::string& ask_at(time::Duration after, std::string method, std::string target,
                              std::string body = "") {
        std::string& answer = answers_.emplace_back("no answer");
        const admin::HttpQuestion question{.endpoint = "node-" + std::to_string(last_) + ":8009",
                                           .method = std::move(method),
                                           .target = std::move(target),
                                           .body = std::move(body),
                                           .is_json = true};
        then(after, [this, question, &answer](ThreeNodes&) {
            spawn(last_, ask(running(last_)->world, question, answer));
        });
        return answer;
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
    static world::Task<void> ask(world::World& world, admin::HttpQuestion question,
                                 std::string& answer) {
        const auto said = co_await admin::http_call(world, std::move(question),
                                                    time::Budget::starting(world.mono_now(), 10s));
        answer = said ? std::to_string(said->status) + " " + said->body : said.error().detail;
    }

    std::uint64_t last_;
    std::list<std::string> answers_;
};

// Nodes 1 to 3 are in the first region. Nodes 1, 2, 4, 5 and 7 vote.
Regions three_of_three() {
    Regions regions;
    for (const std::string_view region : three_continents()) {
        regions.insert(regions.end(), 3, region);
    }
    return regions;
}

// The second region fails, so the directory keeps its leader and notices each node in turn.
void expect_to_outlast(const std::function<void(Operated&, time::Duration, std::uint64_t)>& fail,
                       time::Duration gap) {
    const time::Duration settled = 2 * gap + 7s;
    Operated planet(settled + 3s, three_of_three());
    planet.then(0s, [&](ThreeNodes&) {
        EXPECT_EQ(planet.voters(), (std::vector<std::uint64_t>{1, 2, 4, 5, 7}));
    });
    for (const int turn : {0, 1, 2}) {
        fail(planet, turn * gap, 4 + turn);
    }
    const std::string& available = planet.ask_at(settled, "GET", "/v1/bdbs/1/availability");
    const std::string& status = planet.ask_at(settled, "GET", "/v1/cluster");
    planet.then(settled, [&](ThreeNodes&) {
        const auto voters = planet.voters();
        EXPECT_EQ(voters.size(), 5);
        EXPECT_EQ(std::ranges::count_if(voters, [](auto node) { return node >= 4 && node <= 6; }),
                  1);
    });
    planet.crash_at(settled + 100ms, 7);
    const std::string& changed =
        planet.ask_at(settled + 1s, "PUT", "/v1/keyspaces/default/history", R"({"history":"1h"})");
    planet.run();
    EXPECT_TRUE(available.starts_with("200")) << available;
    EXPECT_FALSE(status.contains("no majority")) << status.substr(0, 200);
    EXPECT_TRUE(changed.starts_with("200")) << "after one more death: " << changed;
}

TEST(LostNodesLong, TheDirectoryOutlastsARegionThatDiesNodeByNode) {
    expect_to_outlast(&Operated::crash_at, 500ms);
}

// Their probes still arrive, so they seem to be up.
TEST(LostNodesLong, TheDirectoryOutlastsARegionThatGoesDeafNodeByNode) {
    const auto deafen = [](Operated& planet, time::Duration after, std::uint64_t node) {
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

TEST(LostNodes, AdminVerbsWaitForAnElectionOfTheDirectory) {
    Operated planet(8s, three_continents());
    planet.then(0s,
                [](ThreeNodes& its) { EXPECT_NE(its.running(1)->directory.leads_in_term(), 0); });
    planet.crash_at(0s, 1);
    const std::string& set =
        planet.ask_at(10ms, "PUT", "/v1/keyspaces/default/history", R"({"history":"1h"})");
    const std::string& orphans = planet.ask_at(10ms, "GET", "/v1/orphans");
    planet.run();
    EXPECT_TRUE(set.starts_with("200")) << set;
    EXPECT_TRUE(orphans.starts_with("200")) << orphans;
}

TEST(LostNodes, AKeyspaceSaysThatTheDirectoryHasNoMajority) {
    Operated planet(8s, three_continents());
    planet.crash_at(0s, 1);
    planet.crash_at(0s, 2);
    const std::string& list = planet.ask_at(5s, "GET", "/v1/keyspaces");
    planet.run();
    EXPECT_TRUE(list.contains(R"("protection":"no majority")")) << list;
}

TEST(LostNodes, ADroppedKeyspaceIsCreatedAgainWhileARegionIsDead) {
    constexpr const char* kShop = R"({"name":"shop","partitions":2})";
    Operated planet(13s, three_continents());
    planet.ask_at(-4s, "POST", "/v1/keyspaces", kShop);
    const std::string& old = planet.ask_at(-2s, "PUT", "/v1/kv/shop/old", "1");
    planet.crash_at(0s, 1);  // The home, which counts as up for four more seconds.
    planet.ask_at(10ms, "DELETE", "/v1/keyspaces/shop");
    planet.ask_at(2500ms, "POST", "/v1/keyspaces", R"({"name":"early","partitions":1})");
    const std::string& early = planet.ask_at(9s, "PUT", "/v1/kv/early/new", "1");
    const std::string& created = planet.ask_at(6s, "POST", "/v1/keyspaces", kShop);
    const std::string& written = planet.ask_at(9s, "PUT", "/v1/kv/shop/new", "1");
    const std::string& read = planet.ask_at(9s, "GET", "/v1/kv/shop/old");
    planet.run();
    EXPECT_TRUE(old.starts_with("20")) << old;
    EXPECT_TRUE(early.starts_with("20")) << early;
    EXPECT_TRUE(created.starts_with("200")) << created;
    EXPECT_TRUE(written.starts_with("20")) << written;
    EXPECT_TRUE(read.starts_with("404")) << read;
}

// The swarm's own checks say whether the copy is back, and has what the home has.
TEST(LostNodesLong, ARegionWithEmptyDisksGetsItsCopyAgain) {
    for (const std::uint64_t seed : {5, 15, 25}) {
        const ClusterReport report = run_cluster({.seed = seed,
                                                  .nodes = 3,
                                                  .calm = true,
                                                  .regions = three_continents(),
                                                  .branches = true,
                                                  .disasters = true,
                                                  .length = 120s});
        EXPECT_EQ(report.figures.at("dead nodes removed"), 1) << "seed " << seed;
        EXPECT_EQ(first_violation(report), "") << "seed " << seed;
        EXPECT_EQ(report.unfinished, std::vector<std::string>{}) << "seed " << seed;
    }
}

}  // namespace
}  // namespace distkv::scenario::test
