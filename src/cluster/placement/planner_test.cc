#include "placement/planner.h"

#include <gtest/gtest.h>

#include "placement/random_cluster_test.h"

namespace distkv::placement::test {
namespace {

Cluster planned(std::uint64_t nodes, const Keyspace& keyspace, std::uint64_t racks = 1) {
    Cluster cluster = cluster_of(nodes, racks);
    cluster.keyspaces.push_back(placed(cluster, keyspace));
    return cluster;
}

std::vector<std::string> texts(const std::vector<Move>& moves) {
    std::vector<std::string> list;
    for (const Move& move : moves) {
        list.push_back(to_string(move));
    }
    return list;
}

std::string placement_text(const Keyspace& keyspace) {
    std::string text;
    for (const Partition& partition : keyspace.partitions) {
        for (const NodeId node : partition.replicas) {
            text += to_string(node) + " ";
        }
        text += "| ";
    }
    return text;
}

// All releases must place alike, because two of them may lead the directory in turn.
TEST(Planner, GoldenPlacement) {
    const Cluster cluster = planned(6, empty_keyspace(1, 8, 3), 3);
    EXPECT_EQ(placement_text(cluster.keyspaces[0]),
              "2 4 6 | 4 5 6 | 3 4 5 | 3 4 5 | 1 2 3 | 1 2 6 | 1 2 6 | 1 3 5 | ");
}

TEST(Planner, GoldenJoin) {
    Cluster cluster = planned(3, empty_keyspace(1, 8, 2));
    cluster.members.push_back({.id = {4}});
    EXPECT_EQ(texts(plan(cluster)),
              (std::vector<std::string>{
                  "1/0: node 2 to node 4, node 4 joined", "1/3: node 3 to node 4, node 4 joined",
                  "1/4: node 1 to node 4, node 4 joined", "1/5: node 3 to node 4, node 4 joined"}));
}

TEST(Planner, WithoutServingNodesNothingCanBeDone) {
    Cluster cluster = planned(1, empty_keyspace(1, 4, 1));
    cluster.members[0].state = MemberState::kGone;
    EXPECT_TRUE(plan(cluster).empty());
    cluster.members.clear();
    EXPECT_TRUE(plan(cluster).empty());
    EXPECT_TRUE(plan({}).empty());
}

TEST(Planner, AKeyspaceWithoutPartitionsIsNoTrouble) {
    EXPECT_TRUE(plan(planned(3, empty_keyspace(1, 0, 3), 2)).empty());
}

TEST(Planner, AsManyReplicasAsNodes) {
    Cluster cluster = planned(1, empty_keyspace(1, 1, 3));
    EXPECT_EQ(cluster.keyspaces[0].partitions[0].replicas, std::vector<NodeId>{{1}});
    cluster.members.push_back({.id = {2}});
    cluster.members.push_back({.id = {3}});
    cluster.members.push_back({.id = {4}});
    const std::vector<Move> moves = apply_plan(cluster);
    ASSERT_EQ(moves.size(), 2U);
    for (const Move& move : moves) {
        EXPECT_EQ(move.why, Why::kTooFew);
        EXPECT_FALSE(move.from.has_value());
        EXPECT_EQ(reason_of(move), "too few replicas");
    }
    // If no other node can take it, a replica that must leave is simply removed.
    cluster = planned(3, empty_keyspace(1, 1, 3));
    cluster.members[2].state = MemberState::kDraining;
    EXPECT_EQ(texts(plan(cluster)), std::vector<std::string>{"1/0: node 3 goes, node 3 drains"});
    cluster.members[2].state = MemberState::kGone;
    EXPECT_EQ(texts(plan(cluster)), std::vector<std::string>{"1/0: node 3 goes, node 3 is gone"});
}

TEST(Planner, WhoeverIsNoMemberIsGone) {
    Cluster cluster = planned(4, empty_keyspace(1, 1, 3));
    std::vector<NodeId>& replicas = cluster.keyspaces[0].partitions[0].replicas;
    const NodeId left = replicas[0];
    std::erase_if(cluster.members, [&](const Member& member) { return member.id == left; });
    const std::vector<Move> moves = plan(cluster);
    ASSERT_EQ(moves.size(), 1U);
    EXPECT_EQ(moves[0].from, left);
    EXPECT_EQ(reason_of(moves[0]), "node " + to_string(left) + " is gone");
}

TEST(Planner, WhereAReplicaIsStillToGoNoneComesIfAnotherNodeHasNone) {
    Cluster cluster = planned(4, empty_keyspace(1, 8, 3));
    for (Partition& partition : cluster.keyspaces[0].partitions) {
        partition.leaving = {partition.replicas.front()};
        partition.replicas.erase(partition.replicas.begin());
    }
    for (const Move& move : plan(cluster)) {
        const Partition& partition =
            cluster.keyspaces[0].partitions.at(move.partition.partition.value);
        EXPECT_NE(move.to, partition.leaving.front()) << to_string(move);
    }
    // With three nodes there is no other one, and the move must wait.
    cluster = planned(3, empty_keyspace(1, 1, 3));
    cluster.keyspaces[0].partitions[0].replicas = {{1}, {2}};
    cluster.keyspaces[0].partitions[0].leaving = {{3}};
    EXPECT_EQ(texts(plan(cluster)), std::vector<std::string>{"1/0: to node 3, too few replicas"});
}

TEST(Planner, TooManyReplicasGo) {
    Cluster cluster = planned(5, empty_keyspace(1, 16, 5));
    cluster.keyspaces[0].replicas_wanted = 3;
    const std::vector<Move> moves = apply_plan(cluster);
    EXPECT_EQ(moves.size(), 32U);
    for (const Move& move : moves) {
        EXPECT_FALSE(move.to.has_value());
        EXPECT_EQ(reason_of(move), "too many replicas");
    }
    EXPECT_EQ(faults(cluster), "");
    for (const auto& [node, count] : counts_of(cluster.keyspaces)) {
        EXPECT_GE(count, 9U);
        EXPECT_LE(count, 10U);
    }
}

// Partition 0 has one living replica, partition 1 has two, and the others have three. Node 1
// drains, node 9 is new, and the replicas of partition 4 share a rack.
TEST(Planner, TheMostUrgentComesFirst) {
    Cluster cluster = planned(8, empty_keyspace(1, 16, 3), 4);
    auto& partitions = cluster.keyspaces[0].partitions;
    partitions[0].replicas.resize(1);
    partitions[1].replicas[0] = {77};
    partitions[4].replicas = {{2}, {6}, {3}};
    cluster.members[0].state = MemberState::kDraining;
    cluster.members.push_back({.id = {9}, .rack = "rack 1"});
    const std::vector<Move> moves = plan(cluster);
    ASSERT_GE(moves.size(), 6U);
    EXPECT_EQ(moves[0].partition.partition, PartitionId{0});
    EXPECT_EQ(moves[0].why, Why::kTooFew);
    EXPECT_EQ(moves[1].partition.partition, PartitionId{0});
    EXPECT_EQ(moves[1].why, Why::kTooFew);
    EXPECT_EQ(moves[2].partition.partition, PartitionId{1});
    EXPECT_EQ(moves[2].why, Why::kGone);
    EXPECT_EQ(moves[3].partition.partition, PartitionId{4});
    EXPECT_EQ(moves[3].why, Why::kRack);
    EXPECT_EQ(reason_of(moves[3]), "rack");
    for (std::size_t i = 4; i < moves.size(); ++i) {
        EXPECT_GE(moves[i].why, moves[i - 1].why);
    }
    EXPECT_EQ(moves[4].why, Why::kDrains);
    EXPECT_EQ(reason_of(moves[4]), "node 1 drains");
}

TEST(Planner, WhoJoinsIsNamed) {
    Cluster cluster = planned(3, empty_keyspace(1, 64, 3));
    cluster.members.push_back({.id = {4}});
    const std::vector<Move> moves = plan(cluster);
    ASSERT_EQ(moves.size(), 48U);
    for (const Move& move : moves) {
        EXPECT_EQ(reason_of(move), "node 4 joined");
    }
    // A node that already has most of its share does not count as new.
    cluster.members[3].weight = 50;
    apply_plan(cluster);
    cluster.members[3].weight = 60;
    for (const Move& move : plan(cluster)) {
        EXPECT_EQ(reason_of(move), "balance");
    }
    EXPECT_FALSE(plan(cluster).empty());
}

// The last node of a rack does not get all that its rack has lost.
TEST(Planner, RacksStayApartEvenForTheLastNodeOfOne) {
    Cluster cluster = planned(9, empty_keyspace(1, 128, 3), 3);
    EXPECT_EQ(pairs_in_one_rack(cluster, cluster.keyspaces[0]), 0U);
    cluster.members[0].state = MemberState::kGone;  // Nodes 1, 4 and 7 are of one rack.
    apply_plan(cluster);
    EXPECT_EQ(pairs_in_one_rack(cluster, cluster.keyspaces[0]), 0U);
    cluster.members[3].state = MemberState::kGone;
    apply_plan(cluster);
    EXPECT_EQ(counts_of(cluster.keyspaces)[NodeId{7}], 128U);
    EXPECT_EQ(pairs_in_one_rack(cluster, cluster.keyspaces[0]), 0U);
    cluster.members[6].state = MemberState::kGone;
    apply_plan(cluster);
    EXPECT_EQ(pairs_in_one_rack(cluster, cluster.keyspaces[0]), 128U) << "and none has all three";
    cluster.members[3].state = MemberState::kServing;
    apply_plan(cluster);
    EXPECT_EQ(pairs_in_one_rack(cluster, cluster.keyspaces[0]), 0U);
}

TEST(Planner, ANewKeyspaceMovesNoOther) {
    Cluster cluster = planned(7, empty_keyspace(1, 32, 3));
    const std::string before = placement_text(cluster.keyspaces[0]);
    cluster.keyspaces.push_back(placed(cluster, empty_keyspace(2, 8, 5)));
    EXPECT_TRUE(plan(cluster).empty());
    EXPECT_EQ(placement_text(cluster.keyspaces[0]), before);
}

// This would take minutes if anything were quadratic in the number of partitions.
TEST(Planner, ManyPartitionsOnManyNodes) {
    Cluster cluster = planned(100, empty_keyspace(1, 4096, 3), 10);
    EXPECT_TRUE(plan(cluster).empty());
    for (std::uint64_t i = 101; i <= 150; ++i) {
        cluster.members.push_back({.id = {i}, .rack = "rack " + std::to_string(i % 10)});
    }
    const std::vector<Move> moves = apply_plan(cluster);
    EXPECT_LE(moves.size(), 50U * 83U);
    for (std::size_t i = 0; i < 50; ++i) {
        cluster.members[i].state = MemberState::kDraining;
    }
    apply_plan(cluster);
    EXPECT_EQ(faults(cluster), "");
    EXPECT_TRUE(plan(cluster).empty());
}

}  // namespace
}  // namespace distkv::placement::test
