// Tests what operators are told first, for each thing that can be wrong.
#include "admin/status/cluster_status.h"

#include <gtest/gtest.h>

#include "admin/small_planet_test.h"

namespace distkv::admin {
namespace {

using directory::State;

// Returns a cluster of active nodes, with one partition on the first `on` of them.
State cluster_of(std::uint64_t nodes, std::uint64_t replication, std::uint64_t on) {
    State state = test::nodes_in(std::vector<std::string>(nodes, "here"), 1);
    std::vector<NodeId> placed;
    for (std::uint64_t node = 1; node <= on; ++node) {
        placed.push_back({node});
    }
    test::apply(state, directory::CreateKeyspace{.name = "shop",
                                                 .policy = {.replication_factor = replication},
                                                 .created = {2},
                                                 .placement = {placed}});
    return state;
}

// Returns node 1's view, in which all nodes hear each other.
ClusterStatus status_of(const State& state) {
    ClusterStatus status{.directory = state, .here = {1}, .nodes = {}};
    status.directory_group = test::first_voters(state, 1);
    for (const auto& [node, member] : state.contents().members) {
        status.nodes[node].hears_for = std::chrono::minutes(1);
        for (const auto& [other, its] : state.contents().members) {
            if (node != other) {
                status.nodes[node].hears.insert(other);
            }
        }
    }
    return status;
}

void silence(ClusterStatus& status, NodeId node) {
    status.nodes.at(node).hears.clear();
    for (auto& [other, seen] : status.nodes) {
        seen.hears.erase(node);
    }
}

TEST(ClusterStatus, HealthyIsWhoLacksNothing) {
    const State state = cluster_of(3, 3, 3);
    const Verdict verdict = verdict_on(status_of(state));
    EXPECT_TRUE(verdict.healthy);
    EXPECT_TRUE(verdict.text.starts_with("Healthy: 3 nodes up")) << verdict.text;
}

TEST(ClusterStatus, AKeyspaceThatClientsCannotWriteIsNamedUnlessItIsAView) {
    const auto verdict_with = [](const directory::Policy& policy) {
        State state = test::nodes_in({"here"}, 1);
        test::apply(
            state,
            directory::CreateKeyspace{
                .name = "shop", .policy = policy, .created = {2}, .placement = {{NodeId{1}}}});
        return verdict_on(status_of(state));
    };
    for (const auto& [access, word] : {std::pair(model::Access::kClosed, "closed"),
                                       std::pair(model::Access::kReadOnly, "read-only")}) {
        const Verdict verdict = verdict_with({.access = access});
        EXPECT_FALSE(verdict.healthy);
        EXPECT_TRUE(verdict.text.contains(std::string("'shop' takes no writes: it is ") + word));
        EXPECT_TRUE(verdict_with({.access = access, .view = "any"}).healthy);
    }
}

TEST(ClusterStatus, BranchesAreNoPartitions) {
    const State state = test::planet();
    ClusterStatus status = status_of(state);
    EXPECT_EQ(verdict_on(status).text, "Healthy: 3 nodes up; 2 partitions are moving.");
    status.leaderless_branches = 4;
    EXPECT_FALSE(verdict_on(status).healthy);
}

TEST(ClusterStatus, WhoIsSilentIsNamedWithWhatToDo) {
    const State state = cluster_of(3, 3, 3);
    ClusterStatus status = status_of(state);
    silence(status, {2});
    EXPECT_EQ(verdict_on(status).text,
              "Node 2 is silent. Start it again; if a disk is lost for good, or so old that its "
              "node stops again: distkv cluster remove 2 --dead.");
    silence(status, {3});
    status.leaderless = 2;
    EXPECT_TRUE(verdict_on(status).text.starts_with(
        "Nodes 2 and 3 are silent, and 2 partitions have no leader: keys there cannot be written"))
        << verdict_on(status).text;
    EXPECT_FALSE(verdict_on(status).healthy);
}

TEST(ClusterStatus, AReplicaThatHasDivergedHidesNoPartitionWithoutALeader) {
    const State state = cluster_of(3, 3, 3);
    ClusterStatus status = status_of(state);
    status.nodes.at(NodeId{2}).alarms.set(control::Condition::kDiverged, true);
    EXPECT_FALSE(verdict_on(status).text.contains("cannot be written"));
    status.leaderless = 1;
    EXPECT_TRUE(verdict_on(status).text.contains("1 partition has no leader"));
}

TEST(ClusterStatus, WithoutTheDirectorysMajorityNoRemovalIsAdvised) {
    State state = cluster_of(3, 3, 3);
    ASSERT_TRUE(state.apply(directory::SetDirectoryVoters{{NodeId{1}, NodeId{2}}}));
    ClusterStatus status = status_of(state);
    silence(status, {2});
    EXPECT_TRUE(verdict_on(status).text.ends_with("--dead.")) << "it does not vote yet";
    status.directory_group = test::first_voters(state, 2);
    EXPECT_TRUE(verdict_on(status).text.ends_with("distkv cluster recover."))
        << verdict_on(status).text;
}

TEST(ClusterStatus, ASilentHomeIsFailedOverAndNotRemoved) {
    State state = test::planet();
    test::apply(state, directory::SetDirectoryVoters{{{1}, {2}, {3}}});
    const auto expect = [&state](std::string_view words) {
        ClusterStatus status = status_of(state);
        status.here = {3};
        status.directory_group = test::first_voters(state, 3);
        silence(status, {1});
        const std::string text = verdict_on(status).text;
        EXPECT_TRUE(text.contains(words) && !text.contains("--dead")) << text;
    };
    expect("distkv failover run us-east");
    const std::vector<GroupId> homes = state.branches_in(test::kDefault);
    for (const GroupId home : homes) {
        test::protect(state, home);
    }
    expect("'default' is failing over from us-east");
    for (const GroupId home : homes) {
        test::apply(state, directory::FailOver{.homes = {{home, 1}}});
        test::apply(state, directory::MoveHome{
                               .group = home, .to = *state.followers_of(home).begin(), .epoch = 2});
    }
    expect("'default' has failed over from us-east to eu-west");
}

std::string said_by_mars_without(const State& state, NodeId silent) {
    ClusterStatus status = status_of(state);
    status.here = {3};
    status.directory_group = test::first_voters(state, 3);
    silence(status, silent);
    return verdict_on(status).text;
}

TEST(ClusterStatus, AViewWithASilentHomeCanBeRebuilt) {
    directory::Contents contents = test::planet().contents();
    const auto text = [&] {
        return said_by_mars_without(State::decode(contents.encode()).value(), {1});
    };
    EXPECT_FALSE(text().contains("rebuild")) << text();
    contents.keyspaces.at(test::kDefault).view = "any";
    EXPECT_TRUE(text().ends_with("distkv view rebuild default.")) << text();
}

TEST(ClusterStatus, AHomeOnAnOldDiskNamesTheStandbyThatItWaitsFor) {
    State state = test::planet();
    const GroupId home = state.branches_in(test::kDefault).front();
    test::protect(state, home);
    EXPECT_FALSE(said_by_mars_without(state, {2}).contains("takes no writes"));
    test::apply(state, directory::FailOver{.cause = directory::FailoverCause::kOldDisk,
                                           .homes = {{home, 1}}});
    const std::string text = said_by_mars_without(state, {2});
    EXPECT_TRUE(text.starts_with("Node 2 is silent. Keyspace 'default' takes no writes")) << text;
    EXPECT_TRUE(text.contains("Start eu-west again") && text.contains("failover=always")) << text;
}

TEST(ClusterStatus, ASyncKeyspaceWithoutAStandbyIsNotHealthy) {
    State state = test::planet();
    test::apply(state, directory::set_policy(test::kDefault, *state.find(test::kDefault),
                                             &directory::Policy::protection,
                                             {.acknowledge = directory::Acknowledge::kSync}));
    for (const GroupId home : state.branches_in(test::kDefault)) {
        EXPECT_TRUE(
            verdict_on(status_of(state)).text.contains("until another region has caught up"));
        test::protect(state, home);
    }
    EXPECT_TRUE(verdict_on(status_of(state)).healthy) << verdict_on(status_of(state)).text;
}

TEST(ClusterStatus, ASyncKeyspaceWithoutASecondCopyIsNotHealthy) {
    State state = test::nodes_in({"us-east", "eu-west"}, 2);
    test::apply(state, directory::SetRegions{test::kDefault, 1, {{1}, {2}}});
    test::apply(state, directory::set_policy(test::kDefault, *state.find(test::kDefault),
                                             &directory::Policy::protection,
                                             {.acknowledge = directory::Acknowledge::kSync}));
    const Verdict verdict = verdict_on(status_of(state));
    EXPECT_FALSE(verdict.healthy);
    EXPECT_TRUE(verdict.text.contains("no other region has a copy")) << verdict.text;
}

TEST(ClusterStatus, ANodeThatCameBackWithAnEmptyDiskIsRecognised) {
    State state = cluster_of(3, 3, 3);
    test::apply(state, directory::Join{.incarnation = {.bytes = {4}},
                                       .region = "here",
                                       .info = test::info_of(2),
                                       .said = {1}});
    ClusterStatus status = status_of(state);
    silence(status, {2});
    EXPECT_TRUE(verdict_on(status).text.starts_with(
        "Node 4 has joined with an empty disk at the address of node 2"))
        << verdict_on(status).text;
    EXPECT_TRUE(verdict_on(status).text.contains("distkv cluster remove 2 --dead"));
}

TEST(ClusterStatus, ALostCopyWaitsForANodeAndALostHomeForAFailoverToo) {
    for (const std::uint64_t node : {1, 2}) {
        State state = test::planet();
        test::apply(state, directory::SetDirectoryVoters{{NodeId{1}, NodeId{3}}});
        test::apply(state, directory::Remove{.node = {node}, .forced = true});
        const std::string text = verdict_on(status_of(state)).text;
        EXPECT_TRUE(text.contains("a node is up there")) << text;
        EXPECT_EQ(text.contains("distkv failover run us-east"), node == 1) << text;
        EXPECT_EQ(text.contains("To give up the copy"), node == 2) << "a home must move first";
    }
}

TEST(ClusterStatus, ACutLinkIsNoSilentNode) {
    const State state = cluster_of(3, 3, 3);
    for (const auto& [one, other] : {std::pair(1, 2), std::pair(2, 1), std::pair(3, 2)}) {
        ClusterStatus status = status_of(state);
        status.nodes.at(NodeId{static_cast<std::uint64_t>(one)})
            .hears.erase(NodeId{static_cast<std::uint64_t>(other)});
        const std::string names = one + other == 3 ? "Nodes 1 and 2" : "Nodes 2 and 3";
        EXPECT_TRUE(verdict_on(status).text.starts_with(names + " do not hear each other"))
            << verdict_on(status).text;
        status.nodes.at({2}).hears_for = {};
        EXPECT_TRUE(verdict_on(status).healthy) << "it has only just been started";
    }
}

TEST(ClusterStatus, WhatANodeSuffersFromIsSaid) {
    const State state = cluster_of(3, 3, 3);
    ClusterStatus status = status_of(state);
    status.nodes.at({1}).home_waits = true;
    EXPECT_TRUE(verdict_on(status).text.contains("led by node 1 take no writes"));
    status.nodes.at({2}).clock_is_off = true;
    EXPECT_TRUE(verdict_on(status).text.starts_with("The clock of node 2 disagrees"));
    status.nodes.at({3}).disk = control::DiskUse{.is_short = true};
    EXPECT_TRUE(verdict_on(status).text.starts_with("Node 3 has too little disk space"));
}

TEST(ClusterStatus, TooFewNodesForTheReplicasIsSaidWhileItMatters) {
    const State state = cluster_of(2, 3, 2);
    EXPECT_TRUE(verdict_on(status_of(state))
                    .text.starts_with("Keyspace 'shop' needs 3 replicas, and there are 2 nodes"))
        << verdict_on(status_of(state)).text;
}

TEST(ClusterStatus, WhoCannotBeDrainedIsToldWhyAndWhatHelps) {
    State state = cluster_of(3, 3, 3);
    EXPECT_EQ(why_it_stays(status_of(state), {3}), "") << "it does not drain";
    ASSERT_TRUE(state.apply(directory::Drain{{3}}));
    const std::string why = why_it_stays(status_of(state), {3});
    EXPECT_TRUE(
        why.starts_with("node 3 cannot be drained: keyspace 'shop' needs 3 replicas, and without "
                        "it only 2 nodes could hold them"))
        << why;
    EXPECT_TRUE(why.ends_with("distkv cluster undrain 3")) << why;

    State larger = cluster_of(4, 3, 3);
    ASSERT_TRUE(larger.apply(directory::Drain{{3}}));
    EXPECT_EQ(why_it_stays(status_of(larger), {3}), "");
}

}  // namespace
}  // namespace distkv::admin
