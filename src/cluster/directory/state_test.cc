// Tests each command: what it does, what it refuses, and what happens when it is repeated. The
// property test (planet_test.cc) runs all commands together.
#include "directory/state.h"

#include <gtest/gtest.h>

#include "directory/branch.h"
#include "directory/check.h"
#include "directory/history_test.h"

namespace distkv::directory::test {
namespace {

// ---- The cluster --------------------------------------------------------------------------------

TEST(DirectoryState, NothingGoesBeforeBootstrap) {
    State state;
    refused(state, join_of(2), Errc::kInvalid, "bootstrap it first");
    EXPECT_FALSE(state.exists());
    EXPECT_EQ(State::decode(state.encode())->contents(), Contents{});
}

TEST(DirectoryState, SharedSettingsChangeTogetherAndOnce) {
    using enum model::SettingChange::Only;
    State state;
    done(state, bootstrap_of(1, 1));
    const ChangeSettings first{1, {{"a", "x", kIfAbsent}, {"b", "y"}}};
    done(state, first);
    refused(state, ChangeSettings{2, {{"b", {}}, {"a", "z", kIfAbsent}}}, Errc::kNotFound,
            "'a' already exists");
    refused(state, ChangeSettings{2, {{"c", {}, kIfPresent}}}, Errc::kNotFound,
            "'c' does not exist");
    refused(state, ChangeSettings{2, {{"c", std::string(model::kSharedBytesMax - 4, 'v')}}},
            Errc::kInvalid, "bytes in all");
    done(state, ChangeSettings{2, {{"a", {}, kIfPresent}}});
    unchanged(state, first);
    EXPECT_EQ(state.contents().settings,
              (model::SharedSettings{.texts = {{"b", "y"}}, .version = 2}));
    EXPECT_EQ(State::decode(state.encode())->contents(), state.contents());
}

TEST(DirectoryState, BootstrapMakesTheFirstNodeAndTheDefaultKeyspace) {
    State state;
    const Answer answer = done(state, bootstrap_of(4, 3));
    EXPECT_EQ(answer.node, NodeId{1});
    EXPECT_EQ(answer.keyspace, KeyspaceId{1});
    EXPECT_EQ(state.keyspace_named("default"), KeyspaceId{1});
    EXPECT_EQ(state.find(NodeId{1})->state, MemberState::kServing);
    EXPECT_TRUE(state.find(NodeId{1})->directory_voter);
    EXPECT_EQ(state.branches_in(KeyspaceId{1}),
              (std::vector{GroupId{2}, GroupId{3}, GroupId{4}, GroupId{5}}));
    EXPECT_EQ(state.branch_of(KeyspaceId{1}, SlotId{0}), GroupId{2});
    EXPECT_EQ(state.branch_of(KeyspaceId{1}, SlotId{4095}), GroupId{2});
    EXPECT_EQ(state.branch_of(KeyspaceId{1}, SlotId{4096}), GroupId{3});
    EXPECT_EQ(state.branch_of(KeyspaceId{1}, SlotId{16383}), GroupId{5});
    EXPECT_EQ(state.branch_of(KeyspaceId{1}, SlotId{16384}), std::nullopt);
    EXPECT_EQ(state.branch_of(KeyspaceId{2}, SlotId{0}), std::nullopt);
    EXPECT_EQ(state.revision(), 1);

    const auto again = state.apply(bootstrap_of(4, 3));
    EXPECT_EQ(again->node, NodeId{1});
    EXPECT_FALSE(again->changed);
    Bootstrap other = bootstrap_of(4, 3);
    other.cluster = ClusterId{78};
    refused(state, other, Errc::kInvalid, "already exists");
}

TEST(DirectoryState, BootstrapRefusesWhatCannotBe) {
    const auto with = [](const std::function<void(Bootstrap&)>& change, std::string_view text) {
        State state;
        Bootstrap command = bootstrap_of(4, 3);
        change(command);
        refused(state, command, Errc::kInvalid, text);
    };
    with([](Bootstrap& b) { b.cluster = {}; }, "not zero");
    with([](Bootstrap& b) { b.incarnation = {}; }, "not zero");
    with([](Bootstrap& b) { b.name = "Earth!"; }, "names");
    with([](Bootstrap& b) { b.region = ""; }, "names");
    with([](Bootstrap& b) { b.info.endpoints.peer = "nowhere"; }, "host:port");
    with([](Bootstrap& b) { b.info.endpoints.http = "a:70000"; }, "host:port");
    with([](Bootstrap& b) { b.info.weight = 0; }, "weight");
    with([](Bootstrap& b) { b.info.rack = "a\nb"; }, "visible");
    with([](Bootstrap& b) { b.feature_level = 4; }, "feature level");
    with([](Bootstrap& b) { b.partitions = 3; }, "power of two");
    with([](Bootstrap& b) { b.partitions = 16384; }, "power of two up to 8192");
    with([](Bootstrap& b) { b.replication_factor = 8; }, "1 to 7");
}

TEST(DirectoryState, TheFeatureLevelIsWhatAllKnow) {
    State state = cluster_of(2);
    refused(state, SetFeatureLevel{4}, Errc::kInvalid, "knows only feature level 3");
    EXPECT_TRUE(done(state, SetFeatureLevel{3}).changed);
    unchanged(state, SetFeatureLevel{3});
    refused(state, SetFeatureLevel{2}, Errc::kInvalid, "never goes back");
    Join old = join_of(9);
    old.info.feature_level = 1;
    refused(state, old, Errc::kInvalid, "upgrade it");
    refused(state, UpdateMember{NodeId{2}, incarnation_of(2), info_of(2, 2), at(50)},
            Errc::kInvalid, "start node 2 with software that knows it");
}

TEST(DirectoryState, WhatNeedsAHigherFeatureLevelWaitsForIt) {
    State state = cluster_of(2);
    constexpr std::uint64_t kNext = model::kFeatureLevelMadeUp;
    done(state, UpdateMember{NodeId{1}, incarnation_of(1), info_of(1, kNext + 1), at(50)});
    done(state, UpdateMember{NodeId{2}, incarnation_of(2), info_of(2, 1), at(50)});
    EXPECT_EQ(feature_level_possible(state), 1);
    EXPECT_EQ(holding_back(state), std::vector{NodeId{2}});
    refused(state, Rehearse{true}, Errc::kInvalid,
            "needs feature level 200, and the cluster is at 1; upgrade these nodes first: 2");
    done(state, UpdateMember{NodeId{2}, incarnation_of(2), info_of(2, kNext), at(51)});
    EXPECT_EQ(feature_level_possible(state), kNext);
    EXPECT_EQ(holding_back(state), std::vector<NodeId>{}) << "it is only not raised yet";
    done(state, SetFeatureLevel{kNext});
    unchanged(state, Rehearse{true});
    EXPECT_EQ(holding_back(state), std::vector{NodeId{2}}) << "node 1 knows more";
    done(state, Remove{NodeId{2}});
    EXPECT_EQ(feature_level_possible(state), kNext + 1) << "a removed node holds nothing back";
}

TEST(DirectoryState, EachChangeOfAKeyspaceHasAVersion) {
    State state = cluster_of(2);
    const auto set = [&state](auto setting, auto value) {
        return set_policy(KeyspaceId{1}, *state.find(KeyspaceId{1}), setting, value);
    };
    const SetPolicy history = set(&Policy::history_ms, 5000);
    EXPECT_EQ(done(state, history).number, 2);
    unchanged(state, history);
    EXPECT_EQ(done(state, set(&Policy::replication_factor, 5)).number, 3);
    refused(state, history, Errc::kInvalid, "read it again");
    EXPECT_EQ(state.find(KeyspaceId{1})->history_ms, 5000);

    EXPECT_EQ(state.find(KeyspaceId{1})->level, model::Level::kStrong);
    EXPECT_EQ(done(state, set(&Policy::level, model::Level::kSession)).number, 4);
    EXPECT_EQ(state.find(KeyspaceId{1})->level, model::Level::kSession);
    refused(state, set(&Policy::level, model::Level::kBounded), Errc::kInvalid,
            "which only a request can");
}

// ---- Members ------------------------------------------------------------------------------------

TEST(DirectoryState, WhoeverComesFirstFromARegionOpensIt) {
    State state = cluster_of(1);
    Join elsewhere = join_of(2);
    elsewhere.region = "mars";
    done(state, elsewhere);
    Join neighbour = join_of(3);
    neighbour.region = "mars";
    done(state, neighbour);
    done(state, join_of(4));
    EXPECT_EQ(state.find(NodeId{1})->region, RegionId{1});
    EXPECT_EQ(state.find(NodeId{2})->region, RegionId{2});
    EXPECT_EQ(state.find(NodeId{3})->region, RegionId{2});
    EXPECT_EQ(state.find(NodeId{4})->region, RegionId{1});

    Join nowhere = join_of(5);
    nowhere.region = "The Moon";
    refused(state, nowhere, Errc::kInvalid, "'home' would be right");
    for (std::uint64_t i = 3; i <= kRegionsMax; ++i) {
        Join next = join_of(100 + i);
        next.region = "region-" + std::to_string(i);
        done(state, next);
    }
    nowhere.region = "one-more";
    refused(state, nowhere, Errc::kInvalid, "cannot be added");
}

TEST(DirectoryState, TheSameDataDirectoryIsTheSameNode) {
    State state = cluster_of(1);
    EXPECT_EQ(done(state, join_of(2)).node, NodeId{2});
    EXPECT_EQ(done(state, join_of(3)).node, NodeId{3});
    unchanged(state, join_of(2));
    EXPECT_EQ(state.apply(join_of(2))->node, NodeId{2});
    EXPECT_EQ(state.find(NodeId{2})->state, MemberState::kJoining);
    EXPECT_NE(state.find(NodeId{2})->directory_replica, state.find(NodeId{3})->directory_replica);
    EXPECT_EQ(state.find(incarnation_of(3)), state.find(NodeId{3}));
    EXPECT_EQ(state.find(incarnation_of(4)), nullptr);

    Join nobody = join_of(4);
    nobody.incarnation = {};
    refused(state, nobody, Errc::kInvalid, "not zero");

    done(state, Remove{NodeId{2}});
    refused(state, join_of(2), Errc::kInvalid, "empty data directory");
    EXPECT_EQ(done(state, join_of(5)).node, NodeId{4});
}

TEST(DirectoryState, AClusterHasOnlySoManyNodes) {
    State state = cluster_of(28);
    refused(state, join_of(999), Errc::kInvalid, "at most 28 nodes while some run release 1.0");
    for (std::uint64_t node = 1; node <= 28; ++node) {
        done(state, UpdateMember{{node}, incarnation_of(node), info_of(node, 2), at(1000)});
    }
    done(state, SetFeatureLevel{2});
    const auto upgraded = [](std::uint64_t number) {
        return Join{incarnation_of(number), "home", info_of(number, 2), at(number)};
    };
    for (std::uint64_t node = 29; node <= kNodesMax; ++node) {
        ASSERT_TRUE(state.apply(upgraded(node)));
    }
    refused(state, upgraded(999), Errc::kInvalid, "at most 500 nodes: remove one first");
    EXPECT_EQ(Contents::decode(state.contents().encode()).value(), state.contents());
    done(state, Remove{NodeId{5}});
    EXPECT_EQ(done(state, upgraded(999)).node, NodeId{kNodesMax + 1});
}

TEST(DirectoryState, TombstonesAreForgottenOldestFirst) {
    State state = cluster_of(1);
    for (std::uint64_t number = 2; number < kTombstonesMax + 4; ++number) {
        const NodeId node = done(state, join_of(number)).node;
        ASSERT_EQ(node, NodeId{number});
        done(state, Remove{node});
    }
    EXPECT_EQ(state.contents().members.size(), 1 + kTombstonesMax);
    EXPECT_EQ(state.find(NodeId{3}), nullptr);
    EXPECT_NE(state.find(NodeId{4}), nullptr);
    unchanged(state, Remove{NodeId{3}});
    refused(state, Remove{NodeId{999}}, Errc::kNotFound, "no node 999");
}

TEST(DirectoryState, WhatANodeSaysIsAsNewAsItsStamp) {
    State state = cluster_of(2);
    const UpdateMember moved{NodeId{2}, incarnation_of(2), info_of(20), at(50)};
    EXPECT_TRUE(done(state, moved).changed);
    EXPECT_EQ(state.find(NodeId{2})->info, info_of(20));
    unchanged(state, moved);
    unchanged(state, UpdateMember{NodeId{2}, incarnation_of(2), info_of(2), at(49)});
    refused(state, UpdateMember{NodeId{2}, incarnation_of(3), info_of(2), at(60)}, Errc::kInvalid,
            "another data directory");
    refused(state, UpdateMember{NodeId{9}, incarnation_of(9), info_of(2), at(60)}, Errc::kNotFound,
            "no node 9");
    MemberInfo wrong = info_of(2);
    wrong.endpoints.peer = "host2:";
    refused(state, UpdateMember{NodeId{2}, incarnation_of(2), wrong, at(60)}, Errc::kInvalid,
            "host:port");
}

TEST(DirectoryState, StatesOfAMember) {
    State state = cluster_of(1);
    const NodeId node = done(state, join_of(2)).node;
    refused(state, Drain{node}, Errc::kInvalid, "holds no data yet");
    refused(state, Undrain{node}, Errc::kInvalid, "is joining");
    EXPECT_TRUE(done(state, StartServing{node}).changed);
    unchanged(state, StartServing{node});
    unchanged(state, Undrain{node});
    EXPECT_TRUE(done(state, Drain{node}).changed);
    unchanged(state, Drain{node});
    refused(state, StartServing{node}, Errc::kInvalid, "undrain it");
    EXPECT_TRUE(done(state, Undrain{node}).changed);
    EXPECT_TRUE(done(state, Remove{node}).changed);
    unchanged(state, Remove{node});
    for (const Command& command :
         {Command(StartServing{node}), Command(Drain{node}), Command(Undrain{node})}) {
        refused(state, command, Errc::kInvalid, "has been removed");
    }
    refused(state, StartServing{NodeId{7}}, Errc::kNotFound, "no node 7");
}

TEST(DirectoryState, AllVotersOfTheDirectoryAtOnce) {
    State state = cluster_of(4);
    done(state, Drain{NodeId{3}});
    done(state, Remove{NodeId{4}});
    refused(state, Remove{NodeId{1}, true}, Errc::kInvalid, "last voter");
    refused(state, SetDirectoryVoters{}, Errc::kInvalid, "1 to 7 voters");
    refused(state, SetDirectoryVoters{{NodeId{2}, NodeId{4}}}, Errc::kInvalid, "removed");
    EXPECT_TRUE(done(state, SetDirectoryVoters{{NodeId{2}, NodeId{3}}}).changed);
    unchanged(state, SetDirectoryVoters{{NodeId{2}, NodeId{3}}});
    EXPECT_FALSE(state.find(NodeId{1})->directory_voter);
    EXPECT_TRUE(state.find(NodeId{3})->directory_voter);
    done(state, Remove{NodeId{3}});
    EXPECT_FALSE(state.find(NodeId{3})->directory_voter);
}

// ---- Keyspaces ----------------------------------------------------------------------------------

CreateKeyspace keyspace_of(std::string name, std::vector<std::vector<NodeId>> placement) {
    return {.name = std::move(name),
            .policy = {.replication_factor = 3},
            .created = at(9),
            .placement = std::move(placement)};
}

TEST(DirectoryState, AKeyspaceIsMadeWhereItWasPlanned) {
    State state = cluster_of(4);
    const CreateKeyspace made =
        keyspace_of("a.b-c_1", {{NodeId{1}, NodeId{2}}, {NodeId{3}, NodeId{2}, NodeId{4}}});
    EXPECT_EQ(done(state, made).keyspace, KeyspaceId{2});
    unchanged(state, made);
    EXPECT_EQ(state.apply(made)->keyspace, KeyspaceId{2});
    const Branch& second = *state.find(GroupId{4});
    EXPECT_EQ(second.slots, (model::SlotRange{SlotId{8192}, SlotId{16384}}));
    ASSERT_EQ(second.initial.size(), 3);
    EXPECT_EQ(second.replicas.at(second.initial[0]).node, NodeId{3});
    EXPECT_TRUE(is_changing(second)) << "until its leader reports";
    EXPECT_EQ(state.branches_on(NodeId{2}), (std::set{GroupId{3}, GroupId{4}}));

    CreateKeyspace other = made;
    other.created = at(10);
    refused(state, other, Errc::kInvalid, "already exists");
}

TEST(DirectoryState, AKeyspaceIsRefusedIfItCannotBe) {
    State state = cluster_of(4);
    done(state, Drain{NodeId{4}});
    const NodeId one{1};
    refused(state, keyspace_of("", {{one}}), Errc::kInvalid, "a name");
    refused(state, keyspace_of("Upper", {{one}}), Errc::kInvalid, "a name");
    refused(state, keyspace_of(std::string(65, 'a'), {{one}}), Errc::kInvalid, "a name");
    refused(state, keyspace_of("x", {}), Errc::kInvalid, "power of two");
    refused(state, keyspace_of("x", {{one}, {one}, {one}}), Errc::kInvalid, "power of two");
    refused(state, keyspace_of("x", {{}}), Errc::kInvalid, "different nodes");
    refused(state, keyspace_of("x", {{one, one}}), Errc::kInvalid, "different nodes");
    refused(state, keyspace_of("x", {{one, NodeId{2}, NodeId{3}, NodeId{4}}}), Errc::kInvalid,
            "replication factor");
    refused(state, keyspace_of("x", {{one, NodeId{4}}}), Errc::kInvalid, "node 4 is not active");
    refused(state, keyspace_of("x", {{NodeId{9}}}), Errc::kInvalid, "node 9 is not active");
    CreateKeyspace eight = keyspace_of("x", {{one}});
    eight.policy.replication_factor = 8;
    refused(state, eight, Errc::kInvalid, "1 to 7");
    const std::vector<std::vector<NodeId>> many(8192, {one});
    done(state, keyspace_of("half", many));
    refused(state, keyspace_of("whole", many), Errc::kInvalid, "at most 16383 partitions");
}

TEST(DirectoryState, ADroppedKeyspaceGoesWithItsLastReplica) {
    State state = cluster_of(2);
    const CreateKeyspace made = keyspace_of("x", {{NodeId{1}, NodeId{2}}});
    const KeyspaceId keyspace = done(state, made).keyspace;
    const GroupId group{3};
    const std::vector<ReplicaId> replicas = state.find(group)->initial;
    refused(state, ReplicaGone{group, replicas[0], NodeId{1}}, Errc::kInvalid, "is still wanted");
    EXPECT_TRUE(done(state, DropKeyspace{keyspace}).changed);
    unchanged(state, DropKeyspace{keyspace});
    EXPECT_EQ(state.branch_of(keyspace, SlotId{0}), std::nullopt);
    refused(state, made, Errc::kRetry, "is being dropped");
    refused(state, PlaceReplica{group, 2, NodeId{2}, {}}, Errc::kInvalid, "is being dropped");
    refused(state, SetPolicy{keyspace, 1, {2}}, Errc::kNotFound, "any more");
    unchanged(state, ReportMembers{group, 5, 1, {{replicas[0], Role::kVoter}}});
    done(state, ReplicaGone{group, replicas[0], NodeId{1}});
    EXPECT_NE(state.find(keyspace), nullptr);
    done(state, ReplicaGone{group, replicas[1], NodeId{2}});
    EXPECT_EQ(state.find(keyspace), nullptr);
    EXPECT_EQ(state.find(group), nullptr);

    unchanged(state, DropKeyspace{keyspace});
    unchanged(state, ReplicaGone{group, replicas[1], NodeId{2}});
    unchanged(state, ReportMembers{group, 5, 1, {{replicas[0], Role::kVoter}}});
    refused(state, DropKeyspace{KeyspaceId{9}}, Errc::kNotFound, "no keyspace 9");
    EXPECT_EQ(done(state, made).keyspace, KeyspaceId{3});
}

TEST(DirectoryState, DroppingDoesNotWaitForTheRemoved) {
    State state = cluster_of(3);
    const CreateKeyspace made = keyspace_of("x", {{NodeId{2}, NodeId{3}}});
    const KeyspaceId keyspace = done(state, made).keyspace;
    done(state, Remove{NodeId{2}, true});
    done(state, DropKeyspace{keyspace});
    done(state, Remove{NodeId{3}, true});
    EXPECT_EQ(state.find(keyspace), nullptr);
}

TEST(DirectoryState, APolicyHasVersions) {
    State state = cluster_of(2);
    EXPECT_EQ(done(state, SetPolicy{KeyspaceId{1}, 1, {5}}).number, 2);
    unchanged(state, SetPolicy{KeyspaceId{1}, 1, {5}});
    EXPECT_EQ(state.apply(SetPolicy{KeyspaceId{1}, 1, {5}})->number, 2);
    refused(state, SetPolicy{KeyspaceId{1}, 1, {4}}, Errc::kInvalid, "read it again");
    refused(state, SetPolicy{KeyspaceId{1}, 2, {0}}, Errc::kInvalid, "1 to 7");
    refused(state, SetPolicy{KeyspaceId{7}, 1, {1}}, Errc::kNotFound, "no keyspace 7");
    unchanged(state, SetPolicy{KeyspaceId{1}, 2, {5}});
}

}  // namespace
}  // namespace distkv::directory::test
