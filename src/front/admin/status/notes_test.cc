// Tests when healing acts, by what the status says of it.
#include <gtest/gtest.h>

#include "admin/small_planet_test.h"
#include "admin/status/cluster_status.h"
#include "control/reconcile/healing.h"

namespace distkv::admin {
namespace {

using Notes = std::vector<std::string>;

// One region, with a letter for the rack of each node; '-' names none. The only partition of `shop`
// is on the nodes 2 to 4.
directory::State racked(std::string_view racks, std::uint64_t feature_level = 2) {
    directory::State state = test::nodes_in(std::vector<std::string>(racks.size(), "here"), 1);
    test::apply(state, directory::CreateKeyspace{.name = "shop",
                                                 .policy = {.replication_factor = 3},
                                                 .created = {2},
                                                 .placement = {{{2}, {3}, {4}}}});
    directory::Contents contents = state.contents();
    contents.cluster.feature_level = feature_level;
    for (auto& [node, member] : contents.members) {
        member.info.feature_level = feature_level;
        member.info.rack = racks[node.value - 1] == '-' ? "" : racks.substr(node.value - 1, 1);
    }
    return directory::State::decode(contents.encode()).value();
}

// Each node takes 100 bytes, and has 1,000 left.
ClusterStatus with_silent(const directory::State& state, const std::set<std::uint64_t>& silent) {
    ClusterStatus status{.directory = state, .here = {1}, .nodes = {}};
    for (const auto& [node, member] : state.contents().members) {
        status.nodes[node].disk = {.used_bytes = 100, .free_bytes = 1000};
        if (!silent.contains(node.value)) {
            status.nodes[{1}].hears.insert(node);
        }
    }
    return status;
}

TEST(HealingNotes, SayWhatHappensOrWhyNot) {
    const struct {
        std::string_view racks;
        std::set<std::uint64_t> silent;
        std::string_view says;
    } cases[] = {{"-----", {2}, "1 replica of node 2 is made again on other nodes if it stays"},
                 {"-----", {2, 5}, "neither one node nor one rack"},
                 {"babca", {2, 5}, "if it stays silent for 10m"},
                 {"aabcb", {2, 5}, "neither one node nor one rack"},
                 {"baacb", {2, 3}, "no majority that is up"}};
    for (const auto& [racks, silent, says] : cases) {
        const directory::State state = racked(racks);
        EXPECT_TRUE(notes_on_healing(with_silent(state, silent)).at(0).contains(says)) << says;
        EXPECT_EQ(notes_on_healing(with_silent(state, {})), Notes{});
    }
    const auto first_note = [](const directory::State& state) {
        return notes_on_healing(with_silent(state, {2})).at(0);
    };
    EXPECT_TRUE(first_note(racked("----", 1)).contains("needs feature level 2"));
    directory::State state = racked("----");
    test::apply(state, directory::SetDead{{2}, true});
    EXPECT_TRUE(first_note(state).contains("is being made again"));
    test::apply(state, directory::Drain{{1}});
    EXPECT_TRUE(first_note(state).contains("no other node"));
    test::apply(state, directory::SetHealing{.is_paused = true});
    EXPECT_TRUE(first_note(state).contains("paused"));
}

// Node 5 replaces node 2. The group may have made it a voter just before both fell silent.
TEST(HealingNotes, AChangingGroupWithoutALeaderMakesNothingAgain) {
    directory::State state = racked("babca");
    const GroupId group = state.branches_in(*state.keyspace_named("shop")).front();
    std::map<raft::ReplicaId, directory::Role> roles;
    for (const raft::ReplicaId id : state.find(group)->initial) {
        roles[id] = directory::Role::kVoter;
    }
    test::apply(state, directory::ReportMembers{group, 1, 1, roles});
    test::apply(
        state,
        directory::PlaceReplica{
            .group = group, .expected_change = 1, .add = {5}, .remove = roles.begin()->first});
    ClusterStatus status = with_silent(state, {2, 5});
    EXPECT_TRUE(notes_on_healing(status).at(0).contains("is made again"));
    status.without_leader = {group};
    EXPECT_TRUE(notes_on_healing(status).at(0).contains("no majority that is up"));
}

TEST(HealingNotes, AReplicaWaitsForRoomInItsRack) {
    const directory::State state = racked("aabcb");
    ClusterStatus status = with_silent(state, {2});
    status.nodes[{1}].disk->free_bytes = 200;
    EXPECT_TRUE(notes_on_healing(status).at(0).contains("is made again"));
    status.nodes[{1}].disk->free_bytes = 199;
    EXPECT_TRUE(notes_on_healing(status).at(0).contains("too little room"));
}

TEST(HealingNotes, TheTimeCountsOnlyWhileHealingCouldAct) {
    const directory::State state = racked("-----");
    control::DeathWatch watch;
    const auto dead_at = [&](Duration now, std::set<std::uint64_t> silent) {
        const auto is_up = [&](NodeId node) { return !silent.contains(node.value); };
        return watch.look(state, {.is_up = is_up}, MonoTime(now)).size();
    };
    EXPECT_EQ(dead_at(0min, {2, 3}), 0U);
    EXPECT_EQ(dead_at(60min, {2, 3}), 0U);
    EXPECT_EQ(dead_at(61min, {2}), 0U) << "it may be the last one to start after an outage";
    EXPECT_EQ(dead_at(70min, {}), 0U);
    EXPECT_EQ(dead_at(72min, {2}), 0U);
    EXPECT_EQ(dead_at(81min, {2}), 0U);
    EXPECT_EQ(dead_at(82min, {2}), 1U);
}

TEST(RackNotes, NameTheRegionsThatOneRackMayStop) {
    EXPECT_EQ(notes_on_racks(racked("aabc")), Notes{});
    EXPECT_EQ(notes_on_racks(test::planet()), Notes{}) << "single nodes need no racks";
    EXPECT_TRUE(notes_on_racks(racked("----")).at(0).starts_with("here names no racks"));
    EXPECT_TRUE(notes_on_racks(racked("aabb")).at(0).contains("in two racks"));
    EXPECT_TRUE(notes_on_racks(racked("cabb")).at(0).contains("still stop 1 of"));
}

}  // namespace
}  // namespace distkv::admin
