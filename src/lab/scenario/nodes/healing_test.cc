// Tests that the replicas of a dead node are made again, and that one rack stops no partition.
#include "directory/branch.h"
#include "scenario/regions/globe_test.h"

namespace distkv::scenario::test {
namespace {

using Nodes = std::vector<std::uint64_t>;

Regions in_one_region(std::size_t nodes) {
    return Regions(nodes, three_continents().front());
}

// A cluster with the defaults. `racks` has a letter for each of the first nodes. The story is told
// beside the last node, once the cluster has formed.
class Ward : public ThreeNodes {
public:
    Ward(const Regions& regions, std::string racks = "")
        : ThreeNodes(1, 600s, regions, true), last_(regions.size()) {
        keep_defaults();
        configure = [racks](node::AssemblyOptions& options) {
            const std::string& address = options.enrolment.info.endpoints.peer;
            const std::size_t node = std::stoul(address.substr(address.find('-') + 1));
            options.enrolment.info.rack = racks.substr(std::min(node - 1, racks.size()), 1);
        };
    }
    void tell(const std::function<Task<void>(Globetrotter&)>& story) {
        act(4s + 3s * last_, last_, [&](node::Running& running) -> Task<void> {
            Globetrotter here{running};
            co_await here.settle();
            co_await story(here);
        });
        play();
    }

    void crash(const Nodes& nodes) {
        for (const std::uint64_t node : nodes) {
            at(0s, [node](ThreeNodes& its) { its.planet().node({node}).crash(); });
        }
    }
    void start(const Nodes& nodes) {
        for (const std::uint64_t node : nodes) {
            at(0s, [node](ThreeNodes& its) { its.planet().node({node}).start(); });
        }
    }
    [[nodiscard]] Duration now() { return planet().stage().now().time_since_epoch(); }
    [[nodiscard]] const directory::State& state() { return running(last_)->directory.state(); }

    // Counts the groups in which the node votes.
    [[nodiscard]] std::size_t votes_of(std::uint64_t node) {
        return std::ranges::count_if(state().contents().branches, [node](const auto& at) {
            return std::ranges::any_of(at.second.replicas, [node](const auto& one) {
                return one.second.node.value == node && one.second.votes();
            });
        });
    }
    [[nodiscard]] std::size_t wanted_of(std::uint64_t node) {
        return std::ranges::count_if(state().contents().branches, [node](const auto& at) {
            return directory::wanted_on(at.second, {node}) != raft::kNobody;
        });
    }
    // Returns the racks of each group's voters, sorted, such as "abc".
    [[nodiscard]] std::set<std::string> racks_of_groups() {
        std::set<std::string> all;
        for (const auto& [group, branch] : state().contents().branches) {
            std::string racks;
            for (const auto& [id, replica] : branch.replicas) {
                racks += replica.votes() ? state().find(replica.node)->info.rack : "";
            }
            std::ranges::sort(racks);
            all.insert(racks);
        }
        all.erase("");
        return all;
    }
    void expect_whole(std::size_t voters = 3) {
        for (const auto& [group, branch] : state().contents().branches) {
            EXPECT_FALSE(directory::is_changing(branch)) << group.value;
            EXPECT_EQ(directory::wanted_voters(branch), voters) << group.value;
        }
    }

private:
    std::uint64_t last_;
};

Task<void> set_healing(Globetrotter& here, std::string json) {
    EXPECT_EQ(co_await here.call("PUT", "/v1/cluster/healing", std::move(json)), "OK");
}

Task<void> wait_for(Globetrotter& here, Duration length) {
    co_await here.node.world.sleep_for(length);
}

// The dead node cannot destroy its replicas, so the directory still lists them.
TEST(Healing, AHealedKeyspaceSplitsAndADroppedOneIsNoOutage) {
    Ward ward(in_one_region(4));
    ward.tell([&](Globetrotter& here) -> Task<void> {
        co_await set_healing(here, R"({"after_s":2})");
        EXPECT_EQ(co_await here.call("POST", "/v1/keyspaces", R"({"name":"shop","partitions":4})"),
                  "OK");
        co_await here.settle();
        ward.crash({2});
        co_await wait_for(here, 30s);
        EXPECT_EQ(co_await here.try_set("partitions", "8", "shop"), "OK");
        co_await wait_for(here, 20s);
        EXPECT_EQ(here.state().find(*here.state().keyspace_named("shop"))->partitions, 8U);
        EXPECT_SAYS(co_await here.get("/v1/pending?keyspace=shop"), R"("pending":[])");
        EXPECT_EQ(co_await here.call("DELETE", "/v1/keyspaces/shop", ""), "OK");
        co_await wait_for(here, 10s);
        const std::string status = co_await here.get("/v1/cluster");
        EXPECT_FALSE(status.contains("no leader")) << status;
    });
}

TEST(Healing, ALowerReplicationKeepsTheVotersThatAreNeededMeanwhile) {
    Ward ward(in_one_region(3));
    ward.tell([&](Globetrotter& here) -> Task<void> {
        ward.crash({2});
        co_await wait_for(here, 8s);
        EXPECT_EQ(co_await here.try_set("replication", "1", "default"), "OK");
        co_await wait_for(here, 10s);
        const std::string status = co_await here.get("/v1/cluster");
        EXPECT_FALSE(status.contains("no leader")) << status;
        EXPECT_EQ(co_await here.say("MSET a 1 b 2 c 3 d 4 e 5 f 6 g 7 h 8"), "OK");
        ward.start({2});
        co_await wait_for(here, 5s);
        co_await here.settle();
        ward.expect_whole(1);
    });
}

// The order comes before any probe can have missed the node.
TEST(Healing, ALowerReplicationRightAfterADeathKeepsTheLivingVoters) {
    Ward ward(in_one_region(4));
    ward.tell([&](Globetrotter& here) -> Task<void> {
        co_await set_healing(here, R"({"after_s":2})");
        EXPECT_EQ(co_await here.call("POST", "/v1/keyspaces", R"({"name":"shop","partitions":8})"),
                  "OK");
        co_await here.settle();
        co_await wait_for(here, 2s);
        ward.crash({2});
        EXPECT_EQ(co_await here.try_set("replication", "1", "shop"), "OK");
        co_await wait_for(here, 20s);
        EXPECT_EQ(co_await here.at(4, "SELECT shop,DBSIZE"), "0");
        EXPECT_EQ(ward.votes_of(2), 0U);
    });
}

TEST(Healing, ASilentNodeGetsNoNewReplicaAndADeadOneLosesItsVote) {
    Ward ward(in_one_region(5), "abcab");
    ward.tell([&](Globetrotter& here) -> Task<void> {
        const std::size_t had = ward.wanted_of(1);
        ward.crash({1, 4});
        co_await wait_for(here, 8s);
        EXPECT_EQ(co_await here.call("POST", "/v1/keyspaces",
                                     R"({"name":"alone","partitions":8,"replication":1})"),
                  "OK");
        EXPECT_EQ(ward.wanted_of(1), had);
        co_await set_healing(here, R"({"after_s":1})");
        co_await wait_for(here, 15s);
        ward.crash({2});
        co_await wait_for(here, 6s);
        co_await set_healing(here, R"({"after_s":600})");  // The metadata group still decides.
    });
}

TEST(Healing, ADeadNodeIsReplacedAfterItsTimeAndServesAgain) {
    Ward ward(in_one_region(4));
    ward.tell([&](Globetrotter& here) -> Task<void> {
        co_await set_healing(here, R"({"after_s":10})");
        for (const char* const body : {R"({"name":"alone","partitions":4,"replication":1})",
                                       R"({"name":"many","partitions":16})"}) {
            EXPECT_EQ(co_await here.call("POST", "/v1/keyspaces", body), "OK");
        }
        co_await here.settle();
        // It leads the directory, and has more replicas than may move at a time.
        const std::uint64_t dead = 1;
        EXPECT_NE(ward.running(dead)->directory.leads_in_term(), 0U);
        const std::size_t had = ward.votes_of(dead);
        const auto alone = here.state().branches_in(*here.state().keyspace_named("alone"));
        const std::size_t only_copies = std::ranges::count_if(alone, [&](GroupId group) {
            return directory::holds_any(*here.state().find(group), {dead});
        });
        EXPECT_EQ(only_copies, 1U);
        ward.crash({dead});
        co_await wait_for(here, 12s);
        EXPECT_EQ(ward.votes_of(dead), had);
        EXPECT_SAYS(co_await here.get("/v1/cluster"), "if it stays silent for 10s");
        const Duration began = ward.now();
        co_await wait_for(here, 12s);
        EXPECT_EQ(ward.votes_of(dead), only_copies);
        EXPECT_SAYS(co_await here.get("/v1/cluster"), "have no majority that is up");
        EXPECT_SAYS(co_await here.get("/metrics"), "\ndistkv_replicas_to_heal 1\n");
        ward.expect_all_write(100, began, began + 10s, dead);

        // The others can spare a second node now.
        ward.crash({2});
        co_await wait_for(here, 6s);
        EXPECT_EQ(co_await here.say("MSET a 1 b 2 c 3 d 4"), "OK");
        ward.start({dead, 2});
        co_await wait_for(here, 10s);
        co_await here.settle();
        EXPECT_GE(ward.votes_of(dead) + 1, had);
        EXPECT_EQ(co_await here.at(dead, "GET d"), "4");
        EXPECT_SAYS(co_await here.get("/v1/cluster"), "Healthy: 4 nodes up.");
    });
}

TEST(Healing, WaitsWhilePausedAndWithoutRoomAndMakesNoGroupOfTwo) {
    Ward ward(in_one_region(5));
    ward.tell([&](Globetrotter& here) -> Task<void> {
        co_await set_healing(here, R"({"after_s":1,"paused":true})");
        const std::size_t had = ward.votes_of(4);
        ward.crash({4});
        co_await wait_for(here, 10s);
        EXPECT_EQ(ward.votes_of(4), had);
        EXPECT_SAYS(co_await here.get("/v1/cluster"), "healing is paused");

        // Each partition has two nodes to choose from, and only one of these may be full.
        const std::size_t on_full = ward.wanted_of(3);
        ward.planet().node({3}).disk().set_full(true);
        co_await wait_for(here, 3s);
        co_await set_healing(here, R"({"paused":false})");
        co_await wait_for(here, 10s);
        EXPECT_EQ(ward.wanted_of(4), 0U);
        EXPECT_LE(ward.wanted_of(3), on_full);
        ward.planet().node({3}).disk().set_full(false);
        co_await here.settle();
        EXPECT_EQ(ward.votes_of(4), 0U);

        // A second dead node counts only when the first has been removed.
        const std::size_t second = ward.votes_of(2);
        ward.crash({2});
        co_await wait_for(here, 12s);
        EXPECT_EQ(ward.votes_of(2), second);
        EXPECT_EQ(co_await here.call("DELETE", "/v1/cluster/nodes/4?forced=true", ""), "OK");
        co_await wait_for(here, 10s);
        EXPECT_EQ(ward.votes_of(2), 0U);
        EXPECT_EQ(co_await here.call("DELETE", "/v1/cluster/nodes/2?forced=true", ""), "OK");

        ward.crash({3});
        co_await wait_for(here, 12s);
        EXPECT_TRUE(here.state().find(NodeId{3})->is_dead);
        EXPECT_EQ(ward.votes_of(3), 8U);
        ward.expect_whole();
        EXPECT_SAYS(co_await here.get("/v1/cluster"), "no other node of its region");
    });
}

// A full disk keeps some replicas from getting a successor, and the other groups from changing.
TEST(Healing, ANodeMayReturnHalfWay) {
    Ward ward(in_one_region(4));
    ward.tell([&](Globetrotter& here) -> Task<void> {
        co_await set_healing(here, R"({"after_s":6})");
        const std::size_t had = ward.votes_of(2);
        ward.crash({2});
        co_await wait_for(here, 6s);  // The directory replaces its voter.
        ward.planet().node({3}).disk().set_full(true);
        co_await wait_for(here, 8s);
        EXPECT_GT(ward.wanted_of(2), 0U);
        EXPECT_LT(ward.wanted_of(2), ward.votes_of(2));
        EXPECT_SAYS(co_await here.get("/v1/cluster"), "too little room");
        ward.start({2});
        co_await wait_for(here, 4s);
        ward.planet().node({3}).disk().set_full(false);
        co_await wait_for(here, 8s);
        co_await here.settle();
        EXPECT_EQ(ward.votes_of(2), had);
        EXPECT_EQ(here.state().branches_on({2}).size(), had) << "the old ones are destroyed";
        ward.expect_whole();
    });
}

TEST(Healing, ReplacesAReplicaThatWasStillJoining) {
    Ward ward(in_one_region(5));
    ward.tell([&](Globetrotter& here) -> Task<void> {
        co_await set_healing(here, R"({"after_s":1})");
        ward.crash({4});
        const auto& branches = here.state().contents().branches;
        const auto [group, branch] = *std::ranges::find_if(
            branches, [](const auto& at) { return !directory::holds_any(at.second, {4}); });
        co_await ThreeNodes::submit(
            here.node,
            directory::PlaceReplica{group, branch.change, {4}, branch.replicas.begin()->first});
        co_await wait_for(here, 15s);
        EXPECT_EQ(ward.votes_of(4), 0U);
        ward.expect_whole();
    });
}

// The only node that is left for the replica is the one that it was to leave.
TEST(Healing, TakesBackAMoveWhoseTargetHasDied) {
    Ward ward(in_one_region(4));
    ward.tell([&](Globetrotter& here) -> Task<void> {
        ward.crash({3});
        const auto& branches = here.state().contents().branches;
        const auto [group, branch] = *std::ranges::find_if(
            branches, [](const auto& at) { return !directory::holds_any(at.second, {3}); });
        const raft::ReplicaId source = branch.replicas.begin()->first;
        co_await ThreeNodes::submit(here.node,
                                    directory::PlaceReplica{group, branch.change, {3}, source});
        co_await set_healing(here, R"({"after_s":1})");
        co_await wait_for(here, 20s);
        ward.expect_whole();
        EXPECT_TRUE(branches.at(group).replicas.at(source).is_wanted());
    });
}

void expect_writes_while_lowering(NodeId cut_from_second) {
    Ward ward(in_one_region(3));
    ward.tell([&](Globetrotter& here) -> Task<void> {
        ward.cut(cut_from_second, {2});
        co_await wait_for(here, 10s);
        EXPECT_EQ(co_await here.try_set("replication", "1", "default"), "OK");
        co_await wait_for(here, 15s);
        for (int key = 0; key < 40; ++key) {
            EXPECT_EQ(co_await here.say(fmt::format("SET key{} 1", key)), "OK") << key;
        }
        ward.mend(cut_from_second, {2});
        co_await wait_for(here, 10s);
        co_await here.settle();
        ward.expect_whole(1);
    });
}

TEST(Healing, ALowerReplicationLeavesNoTwoVotersThatDoNotHearEachOther) {
    expect_writes_while_lowering({3});
}

// Node 1 leads the directory at first.
TEST(Healing, ANodeThatDoesNotHearTheDirectorysLeaderStillLearnsOfASetting) {
    expect_writes_while_lowering({1});
}

TEST(Healing, ANewKeyspaceHasAMajorityThatIsUpOrIsRefused) {
    Ward ward(in_one_region(4));
    ward.tell([&](Globetrotter& here) -> Task<void> {
        ward.crash({3});
        co_await wait_for(here, 10s);
        ward.crash({2});
        co_await wait_for(here, 10s);
        EXPECT_EQ(co_await here.call("POST", "/v1/keyspaces", R"({"name":"shop","partitions":4})"),
                  "OK");
        EXPECT_EQ(co_await here.at(4, "SELECT shop,MSET a 1 b 2 c 3 d 4"), "OK");
        EXPECT_SAYS(co_await here.call("POST", "/v1/keyspaces", R"({"name":"x","replication":4})"),
                    "too few of the nodes that would hold the keyspace are up");
    });
}

TEST(Healing, WaitsForTheLastNodeOfRelease1) {
    Ward ward(in_one_region(4));
    ward.stay_at_feature_level_1();
    ward.tell([&](Globetrotter& here) -> Task<void> {
        EXPECT_SAYS(co_await here.call("PUT", "/v1/cluster/healing", R"({"after_s":1})"),
                    "needs feature level 2");
        ward.crash({2});
        co_await wait_for(here, 6s);
        EXPECT_SAYS(co_await here.get("/v1/cluster"), "healing needs feature level 2");
    });
}

TEST(HealingLong, AGlobalVoterIsReplacedInItsRegionButASilentRegionIsLeftAlone) {
    Ward ward(regions_of(2));
    ward.tell([&](Globetrotter& here) -> Task<void> {
        co_await set_healing(here, R"({"after_s":2})");
        co_await here.set("mode", R"("global")");
        const std::size_t in_ireland = ward.votes_of(3) + ward.votes_of(4);
        EXPECT_GT(ward.votes_of(3), 0U);
        for (const std::uint64_t other : {1, 2, 5, 6}) {
            ward.cut({3}, {other});
            ward.cut({4}, {other});
        }
        co_await wait_for(here, 15s);
        EXPECT_FALSE(here.state().find(NodeId{3})->is_dead);
        EXPECT_SAYS(co_await here.get("/v1/cluster"), "its whole region is silent");
        for (const std::uint64_t other : {1, 2, 5, 6}) {
            ward.mend({3}, {other});
            ward.mend({4}, {other});
        }
        ward.crash({3});
        co_await wait_for(here, 25s);
        EXPECT_EQ(ward.votes_of(3), 0U);
        EXPECT_EQ(ward.votes_of(4), in_ireland);
        ward.expect_whole();
    });
}

// The others still hear the node, so the leader of the directory must not go by its own ears.
TEST(Healing, ACutLinkKillsNobody) {
    Ward ward(in_one_region(4));
    ward.tell([&](Globetrotter& here) -> Task<void> {
        co_await set_healing(here, R"({"after_s":1})");
        const std::uint64_t replicas_made = here.state().cluster().next_replica.value;
        ward.cut({1}, {2});
        co_await wait_for(here, 15s);
        EXPECT_EQ(here.state().cluster().next_replica.value, replicas_made);
    });
}

TEST(Racks, AnOperatorCannotMoveTwoReplicasIntoOneRack) {
    Ward ward(in_one_region(4), "abca");
    ward.tell([&](Globetrotter& here) -> Task<void> {
        const GroupId group = here.state().branches_in(kDefaultKeyspace).front();
        const std::uint64_t holder = directory::holds_any(*here.state().find(group), {1}) ? 1 : 4;
        const auto move = [&](std::uint64_t from) {
            return here.call(
                "POST", "/v1/cluster/moves",
                fmt::format(R"({{"keyspace":"default","partition":0,"from":{},"to":{}}})", from,
                            5 - holder));
        };
        EXPECT_SAYS(co_await move(2), "rack 'a' would have 2 of the partition's 3 replicas");
        EXPECT_FALSE(directory::is_changing(*here.state().find(group)));
        EXPECT_EQ(co_await move(holder), "OK");
    });
}

// The first nine nodes are in three racks, and the directory's leader is in the one that dies.
void expect_to_outlast_a_rack(const Regions& regions, Duration election_of_directory) {
    Ward ward(regions, "abcabcabc");
    ward.tell([&](Globetrotter& here) -> Task<void> {
        co_await set_healing(here, R"({"after_s":10})");
        EXPECT_EQ(ward.racks_of_groups(), std::set<std::string>{"abc"});
        EXPECT_NE(ward.running(1)->directory.leads_in_term(), 0U);
        const Duration died = ward.now();
        ward.crash({1, 4, 7});
        const auto leads = [&ward](std::uint64_t node) {
            return ward.running(node) != nullptr &&
                   ward.running(node)->directory.leads_in_term() != 0;
        };
        do {
            co_await wait_for(here, 50ms);
        } while (std::ranges::none_of(std::views::iota(2UZ, regions.size() + 1), leads));
        const Duration for_directory = ward.now() - died;
        EXPECT_EQ(co_await here.try_set("history", R"("1h")"), "OK");
        co_await wait_for(here, 30s);
        std::int64_t longest_ms = 0;
        for (const std::uint64_t node : {2, 3, 5, 6, 8, 9}) {
            longest_ms = std::max(longest_ms, ward.expect_writes(node, 100, died, died + 25s));
        }
        EXPECT_LT(longest_ms, 2000);
        EXPECT_LT(for_directory, election_of_directory);
        EXPECT_TRUE(here.state().find(kDefaultKeyspace)->failovers.empty());

        // There is no third rack to go to, and two are better than a missing replica.
        EXPECT_EQ(ward.racks_of_groups(), (std::set<std::string>{"bbc", "bcc"}));
        EXPECT_SAYS(co_await here.get("/v1/cluster"), "has living nodes in two racks");
        ward.start({1, 4, 7});
        co_await wait_for(here, 10s);
        co_await here.settle();
        EXPECT_EQ(ward.racks_of_groups(), std::set<std::string>{"abc"});
        EXPECT_SAYS(co_await here.get("/v1/cluster"), R"("racks":[])");
    });
}

TEST(RacksLong, TheLossOfOneOfThreeCostsAnElection) {
    expect_to_outlast_a_rack(in_one_region(9), 2s);
}

TEST(RacksLong, TheLossOfOneInTheHomeRegionCausesNoFailover) {
    Regions regions = in_one_region(9);
    regions.insert(regions.end(), {three_continents()[1], three_continents()[2]});
    expect_to_outlast_a_rack(regions, 4s);  // Its voters are on three continents.
}

}  // namespace
}  // namespace distkv::scenario::test
