// Tests the choice of voters, and the views that operators see.
#include <gtest/gtest.h>

#include "directory/history_test.h"
#include "directory/overview.h"
#include "directory/voters.h"

namespace distkv::directory::test {
namespace {

struct Wish {
    std::string_view rack;
    bool votes;
    bool up = true;
    MemberState state = MemberState::kServing;
    std::uint64_t region = 1;
};
Wish in(std::uint64_t region, bool votes, std::string_view rack = "a") {
    return {.rack = rack, .votes = votes, .region = region};
}

struct Choice {
    std::string_view name;
    std::vector<Wish> nodes;
    std::vector<std::uint64_t> expected;
};
void expect_voters(const std::vector<Choice>& choices) {
    for (const auto& [name, nodes, expected] : choices) {
        Contents contents = cluster_of(nodes.size()).contents();
        for (std::size_t i = 0; i < nodes.size(); ++i) {
            Member& member = contents.members.at(NodeId{i + 1});
            member.info.rack = nodes[i].rack;
            member.directory_voter = nodes[i].votes;
            member.state = nodes[i].state;
            member.region = RegionId{nodes[i].region};
            contents.cluster.regions[member.region].name = "r" + to_string(member.region);
        }
        const State state = State::decode(contents.encode()).value();
        std::vector<NodeId> wanted;
        for (const std::uint64_t node : expected) {
            wanted.emplace_back(node);
        }
        EXPECT_EQ(
            choose_directory_voters(state, [&](NodeId node) { return nodes[node.value - 1].up; }),
            wanted)
            << name;
    }
}

TEST(DirectoryVoters, AreSpreadWithFewChanges) {
    expect_voters({
        {"one", {{"a", true}}, {1}},
        {"two would only wait for each other", {{"a", true}, {"b", false}}, {1}},
        {"whoever votes goes on", {{"a", false}, {"b", true}}, {2}},
        {"three", {{"a", true}, {"b", false}, {"c", false}}, {1, 2, 3}},
        {"four are no more than three",
         {{"a", true}, {"b", true}, {"c", false}, {"d", true}},
         {1, 2, 4}},
        {"racks first", {{"a", true}, {"a", true}, {"a", true}, {"b", false}}, {1, 2, 4}},
        {"who votes stays in its rack",
         {{"a", false}, {"a", true}, {"b", false}, {"c", true}},
         {2, 3, 4}},
        {"five",
         {{"a", true}, {"a", true}, {"a", true}, {"b", false}, {"b", false}, {"c", false}},
         {1, 2, 4, 5, 6}},
        {"not those that are down",
         {{"a", true, false}, {"b", true}, {"c", true}, {"d", false}},
         {2, 3, 4}},
        {"not those that drain",
         {{"a", true, true, MemberState::kDraining}, {"b", true}, {"c", false}, {"d", false}},
         {2, 3, 4}},
        {"who drains votes as long as there are no three others",
         {{"a", true, true, MemberState::kDraining}, {"b", true}, {"c", true}},
         {1, 2, 3}},
        {"but does not begin to",
         {{"a", false, true, MemberState::kDraining}, {"b", true}, {"c", false}},
         {2}},
        {"and is no reason for five",
         {{"a", true, true, MemberState::kDraining},
          {"b", true},
          {"c", true},
          {"d", true},
          {"e", true}},
         {2, 3, 4}},
        {"one that stays is better than one that drains",
         {{"a", true, true, MemberState::kDraining}, {"b", false}},
         {2}},
        {"a voter that is down stays if nobody can replace it",
         {{"a", true, false}, {"b", true}, {"c", true}, {"d", false, false}},
         {1, 2, 3}},
        {"one of two is replaced",
         {{"a", true, false},
          {"b", true, false},
          {"c", true},
          {"d", true},
          {"e", true},
          {"f", false}},
         {1, 3, 4, 5, 6}},
    });
}

TEST(DirectoryVoters, StandInAllRegions) {
    expect_voters({
        {"one of each region",
         {in(1, true, "a"), in(1, true, "b"), in(2, false), in(3, false)},
         {1, 3, 4}},
        {"no region has a majority of five",
         {in(1, true), in(1, true), in(1, true), in(2, true), in(2, true), in(2, false),
          in(3, false), in(3, false), in(3, false)},
         {1, 2, 4, 5, 7}},
        {"racks of other regions are others",
         {in(1, true, "a"), in(2, true, "a"), in(2, false, "b"), in(3, true, "a")},
         {1, 2, 4}},
    });
}

TEST(DirectoryVoters, NeverGiveOneOfThreeRegionsAMajority) {
    const Wish down{.rack = "a", .votes = true, .up = false, .region = 3};
    const Wish drains{.rack = "a", .votes = true, .state = MemberState::kDraining, .region = 3};
    expect_voters({
        {"three instead of five",
         {in(1, true), in(1, true), in(1, true), in(2, true), in(3, true)},
         {1, 4, 5}},
        {"a region that is down keeps its vote of three",
         {in(1, true), in(1, false), in(2, true), down},
         {1, 3, 4}},
        {"and one of five",
         {in(1, true), in(1, true), in(1, false), in(2, true), in(2, false), down, down},
         {1, 2, 4, 5, 6}},
        {"so does a region that drains",
         {in(1, true), in(1, false), in(2, true), drains},
         {1, 3, 4}},
        {"a neighbour takes over", {in(1, true), in(2, true), down, in(3, false)}, {1, 2, 4}},
        {"a fourth region takes over", {in(1, true), in(2, true), down, in(4, false)}, {1, 2, 4}},
    });
}

TEST(DirectoryOverview, CountsWhatPeopleAskFor) {
    State state = cluster_of(4, 2, 1);
    const GroupId group{2};
    const ReplicaId first = state.find(group)->initial.front();
    done(state, ReportMembers{group, 0, 1, {{first, Role::kVoter}}});
    done(state,
         ReportMembers{GroupId{3}, 0, 1, {{state.find(GroupId{3})->initial[0], Role::kVoter}}});
    const ReplicaId second = done(state, PlaceReplica{group, 1, NodeId{2}, first}).replica;
    done(state, Remove{NodeId{4}});
    done(state, CreateKeyspace{.name = "new",
                               .policy = {.replication_factor = 3},
                               .created = at(9),
                               .placement = {{NodeId{1}, NodeId{3}}}});
    done(state, ReplicaLost{GroupId{4}, state.find(GroupId{4})->initial[1], NodeId{3}});

    const Overview view = describe(state, 1);
    ASSERT_EQ(view.nodes.size(), 3) << "no tombstones";
    EXPECT_EQ(view.nodes[0].replicas, 2);
    EXPECT_EQ(view.nodes[0].leaving, 1);
    EXPECT_EQ(view.nodes[1].replicas, 1);
    EXPECT_EQ(view.nodes[1].coming, 1);
    EXPECT_EQ(view.nodes[2].leaving, 1);

    ASSERT_EQ(view.keyspaces.size(), 2);
    EXPECT_EQ(view.keyspaces[0].name, "default");
    EXPECT_EQ(view.keyspaces[0].partitions, 2);
    EXPECT_EQ(view.keyspaces[0].changing, 1);
    EXPECT_EQ(view.keyspaces[1].short_of, 1);
    EXPECT_EQ(view.keyspaces[1].lost_majority, 1);

    EXPECT_EQ(view.changes_in_all, 2);
    ASSERT_EQ(view.changes.size(), 1);
    EXPECT_EQ(view.changes[0].group, group);
    EXPECT_EQ(view.changes[0].coming, std::vector{second});
    EXPECT_EQ(view.changes[0].leaving, std::vector{first});
    EXPECT_EQ(name_of(view.nodes[0].state), "active");
    EXPECT_EQ(name_of(view.keyspaces[0].state), "active");
    EXPECT_EQ(name_of(Role::kOutgoing), "outgoing");
}

}  // namespace
}  // namespace distkv::directory::test
