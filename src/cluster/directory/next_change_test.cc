#include "directory/next_change.h"

#include <gtest/gtest.h>

#include "directory/branch.h"
#include "directory/history_test.h"

namespace distkv::directory::test {
namespace {

using Ids = std::vector<std::uint64_t>;

constexpr GroupId kChangingGroup{2};

raft::Membership membership(const Ids& voters, const Ids& learners, const Ids& outgoing = {}) {
    raft::Membership made;
    const auto fill = [](std::vector<raft::Member>& members, const Ids& ids) {
        for (const std::uint64_t id : ids) {
            members.push_back({.id = ReplicaId{id}});
        }
    };
    fill(made.voters, voters);
    fill(made.learners, learners);
    fill(made.outgoing, outgoing);
    return made;
}

std::string text_of_change(const std::optional<raft::Change>& change) {
    if (!change) {
        return "nothing";
    }
    std::string text;
    const auto add = [&text](std::string_view what, ReplicaId id) {
        text += (text.empty() ? "" : ", ") + std::string(what) + " " + to_string(id);
    };
    for (const raft::Member& member : change->add_voters) {
        add("promote", member.id);
    }
    for (const raft::Member& member : change->add_learners) {
        add("learner", member.id);
    }
    for (const ReplicaId id : change->remove) {
        add("remove", id);
    }
    return change->leave ? "leave" : text;
}

// A partition whose replicas have the ids 21, 22 and so on. The texts have a letter for each.
struct Case {
    std::string_view name;
    std::string_view wanted;    // "w" wanted, "g" gone, "l" gone and lost.
    std::string_view reported;  // "V" voter, "L" learner, "-" no member.
    std::uint64_t factor;
    struct {
        Ids voters;
        Ids learners = {};
        Ids outgoing = {};
    } now;
    Ids caught_up;
    std::string_view expected;
};

State state_of(const Case& which) {
    Contents contents = cluster_of(9, 1, which.factor).contents();
    contents.cluster.next_replica = ReplicaId{100};
    Branch& branch = contents.branches.at(kChangingGroup);
    branch.replicas.clear();
    branch.initial = {ReplicaId{99}};
    branch.reported_index = 5;
    for (std::uint64_t i = 0; i < which.wanted.size(); ++i) {
        const char role = which.reported.at(i);
        branch.replicas[ReplicaId{21 + i}] = {
            .node = NodeId{1 + i},
            .wanted = which.wanted[i] == 'w' ? Wanted::kVoter : Wanted::kGone,
            .role = role == 'V'   ? Role::kVoter
                    : role == 'L' ? Role::kLearner
                                  : Role::kNone,
            .lost = which.wanted[i] == 'l'};
    }
    auto state = State::decode(contents.encode());
    EXPECT_TRUE(state.has_value()) << which.name << ": " << to_string(state.error());
    return state.value_or(State());
}

const Case partition_cases[] = {
    {"as wanted", "www", "VVV", 3, {{21, 22, 23}}, {}, "nothing"},
    {"a learner first", "wwgw", "VVV-", 3, {{21, 22, 23}}, {}, "learner 24"},
    {"not before it has caught up", "wwgw", "VVVL", 3, {{21, 22, 23}, {24}}, {}, "nothing"},
    {"not before the directory has heard",
     "wwgw",
     "VVV-",
     3,
     {{21, 22, 23}, {24}},
     {24},
     "nothing"},
    {"in and out together", "wwgw", "VVVL", 3, {{21, 22, 23}, {24}}, {24}, "promote 24, remove 23"},
    {"joint, and will leave by itself",
     "wwgw",
     "VVVL",
     3,
     {{21, 22, 24}, {}, {21, 22, 23}},
     {24},
     "nothing"},
    {"one alone moves", "gw", "VL", 1, {{21}, {22}}, {22}, "promote 22, remove 21"},
    {"one alone moves, and should be three",
     "gw",
     "VL",
     3,
     {{21}, {22}},
     {22},
     "promote 22, remove 21"},
    {"one grows", "ww", "VL", 3, {{21}, {22}}, {22}, "promote 22"},
    {"surplus goes", "wgw", "VVV", 2, {{21, 22, 23}}, {}, "remove 22"},
    {"no successor, no departure", "wwg", "VVV", 3, {{21, 22, 23}}, {}, "nothing"},
    {"the lost go at once", "wwl", "VVV", 3, {{21, 22, 23}}, {}, "remove 23"},
    {"the lost do not count",
     "wglw",
     "VVVL",
     2,
     {{21, 22, 23}, {24}},
     {24},
     "promote 24, remove 22, remove 23"},
    {"a learner that is gone goes", "wg", "VL", 1, {{21}, {22}}, {22}, "remove 22"},
    {"a learner that nobody knows goes", "w", "V", 1, {{21}, {50}}, {}, "remove 50"},
    {"a voter that nobody knows goes", "ww", "VV", 2, {{21, 22, 50}}, {}, "remove 50"},
    {"this copy is too old", "w", "V", 1, {{21}, {100}}, {}, "nothing"},
    {"the directory has not heard of all voters", "wwg", "VV-", 2, {{21, 22, 23}}, {}, "nothing"},
    {"the last voter stays", "g", "V", 1, {{21}}, {}, "nothing"},
};

TEST(NextChange, OfAPartition) {
    for (const Case& which : partition_cases) {
        const State state = state_of(which);
        const auto now = membership(which.now.voters, which.now.learners, which.now.outgoing);
        const auto change = next_change(state, kChangingGroup, now, [&](ReplicaId id) {
            return std::ranges::find(which.caught_up, id.value) != which.caught_up.end();
        });
        EXPECT_EQ(text_of_change(change), which.expected) << which.name;
        if (change) {
            EXPECT_TRUE(raft::apply(*change, now).has_value()) << which.name;
        }
    }
}

// The group has spanned three regions, and so far has a place for only one voter in its own. With
// two of the others left, it would stop for good if their region died (mixed seed 3094).
TEST(NextChange, VotersAbroadStayUntilTheRegionHasEnough) {
    Contents contents = state_of({"abroad", "wgggg", "VVVVV", 3, {}, {}, ""}).contents();
    const RegionId own = contents.members.at(NodeId{1}).region;
    for (std::uint64_t node = 2; node <= 5; ++node) {
        const RegionId other{own.value + (node / 2)};
        contents.cluster.regions[other].name = "abroad-" + to_string(other);
        contents.members.at(NodeId{node}).region = other;
    }
    contents.branches.at(kChangingGroup).region = own;
    contents.keyspaces.at(KeyspaceId{1}).regions = {own};
    const auto state = State::decode(contents.encode());
    ASSERT_TRUE(state.has_value()) << to_string(state.error());
    const auto change = next_change(*state, kChangingGroup, membership({21, 22, 23, 24, 25}, {}),
                                    [](ReplicaId) { return true; });
    EXPECT_EQ(text_of_change(change), "nothing");
}

TEST(NextChange, NobodyElseLeavesAJointMembershipThatStays) {
    const State state = cluster_of(3);
    raft::Membership joint = membership({4, 5}, {}, {4});
    joint.auto_leave = false;
    EXPECT_EQ(
        text_of_change(next_change(state, kChangingGroup, joint, [](ReplicaId) { return true; })),
        "leave");
}

TEST(NextChange, OfADroppedOrUnknownPartitionThereIsNone) {
    State state = cluster_of(3);
    const auto always = [](ReplicaId) { return true; };
    EXPECT_EQ(next_change(state, GroupId{9}, membership({1}, {}), always), std::nullopt);
    ASSERT_TRUE(state.apply(DropKeyspace{KeyspaceId{1}}).has_value());
    EXPECT_EQ(next_change(state, kChangingGroup, membership({1}, {}), always), std::nullopt);
}

// Any wanted set of voters is reached by steps that each have a quorum.
TEST(NextChange, TheDirectoryFollowsItself) {
    State state = cluster_of(6);
    raft::Membership now = membership({state.find(NodeId{1})->directory_replica.value}, {});
    const auto follow = [&] {
        for (int steps = 0; steps < 10; ++steps) {
            const auto change = next_directory_change(state, now, [](ReplicaId) { return true; });
            if (!change) {
                return;
            }
            now = raft::apply(*change, now).value();
            now.outgoing.clear();
        }
    };
    const auto expect = [&](const std::vector<std::uint64_t>& voters, std::size_t members) {
        follow();
        std::vector<ReplicaId> wanted;
        for (const std::uint64_t node : voters) {
            wanted.push_back(state.find(NodeId{node})->directory_replica);
        }
        std::ranges::sort(wanted);
        std::vector<ReplicaId> found;
        std::ranges::transform(now.voters, std::back_inserter(found), &raft::Member::id);
        EXPECT_EQ(found, wanted);
        EXPECT_EQ(now.everyone().size(), members);
    };
    expect({1}, 6);
    done(state, SetDirectoryVoters{{NodeId{1}, NodeId{2}, NodeId{3}}});
    expect({1, 2, 3}, 6);
    done(state, SetDirectoryVoters{{NodeId{2}, NodeId{3}, NodeId{4}}});
    expect({2, 3, 4}, 6);
    EXPECT_TRUE(now.is_learner(state.find(NodeId{1})->directory_replica));
    done(state, Remove{NodeId{2}});
    expect({3, 4}, 5);
    const ReplicaId old = state.find(NodeId{3})->directory_replica;
    done(state, ReplicaLost{kDirectoryGroup, old, NodeId{3}});
    expect({3, 4}, 5);
    EXPECT_EQ(now.find(old), nullptr);
}

}  // namespace
}  // namespace distkv::directory::test
