#include "directory/next_change.h"

#include <algorithm>

#include <gtest/gtest.h>

#include "directory/branch.h"
#include "directory/history_test.h"

namespace distkv::directory::test {
namespace {

using Ids = std::vector<std::uint64_t>;

constexpr GroupId kGroup{2};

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

std::string text_of(const std::optional<raft::Change>& change) {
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

// A partition of the given replicas: "w" wanted, "g" gone, "l" gone and lost; roles as reported.
struct Case {
    std::string_view name;
    std::map<std::uint64_t, std::string_view> replicas;
    Ids reported;
    Ids reported_learners;
    std::uint64_t factor;
    raft::Membership now;
    Ids caught_up;
    std::string_view expected;
};

State state_of(const Case& which) {
    Contents contents = cluster_of(9, 1, which.factor).contents();
    contents.cluster.next_replica = ReplicaId{100};
    Branch& branch = contents.branches.at(kGroup);
    branch.replicas.clear();
    branch.initial = {ReplicaId{99}};
    branch.reported_index = 5;
    std::uint64_t node = 0;
    for (const auto& [id, wanted] : which.replicas) {
        const auto is_in = [id](const Ids& ids) { return std::ranges::find(ids, id) != ids.end(); };
        Role role = is_in(which.reported_learners) ? Role::kLearner : Role::kNone;
        role = is_in(which.reported) ? Role::kVoter : role;
        branch.replicas[ReplicaId{id}] = {.node = NodeId{++node},
                                          .wanted = wanted == "w" ? Wanted::kVoter : Wanted::kGone,
                                          .role = role,
                                          .lost = wanted == "l"};
    }
    auto state = State::decode(contents.encode());
    EXPECT_TRUE(state.has_value()) << which.name << ": " << to_string(state.error());
    return state.value_or(State());
}

const Case partition_cases[] = {
    {"as wanted",
     {{21, "w"}, {22, "w"}, {23, "w"}},
     {21, 22, 23},
     {},
     3,
     membership({21, 22, 23}, {}),
     {},
     "nothing"},
    {"a learner first",
     {{21, "w"}, {22, "w"}, {23, "g"}, {24, "w"}},
     {21, 22, 23},
     {},
     3,
     membership({21, 22, 23}, {}),
     {},
     "learner 24"},
    {"not before it has caught up",
     {{21, "w"}, {22, "w"}, {23, "g"}, {24, "w"}},
     {21, 22, 23},
     {24},
     3,
     membership({21, 22, 23}, {24}),
     {},
     "nothing"},
    {"not before the directory has heard",
     {{21, "w"}, {22, "w"}, {23, "g"}, {24, "w"}},
     {21, 22, 23},
     {},
     3,
     membership({21, 22, 23}, {24}),
     {24},
     "nothing"},
    {"in and out together",
     {{21, "w"}, {22, "w"}, {23, "g"}, {24, "w"}},
     {21, 22, 23},
     {24},
     3,
     membership({21, 22, 23}, {24}),
     {24},
     "promote 24, remove 23"},
    {"joint, and will leave by itself",
     {{21, "w"}, {22, "w"}, {23, "g"}, {24, "w"}},
     {21, 22, 23},
     {24},
     3,
     membership({21, 22, 24}, {}, {21, 22, 23}),
     {24},
     "nothing"},
    {"one alone moves",
     {{21, "g"}, {22, "w"}},
     {21},
     {22},
     1,
     membership({21}, {22}),
     {22},
     "promote 22, remove 21"},
    {"one alone moves, and should be three",
     {{21, "g"}, {22, "w"}},
     {21},
     {22},
     3,
     membership({21}, {22}),
     {22},
     "promote 22, remove 21"},
    {"one grows",
     {{21, "w"}, {22, "w"}},
     {21},
     {22},
     3,
     membership({21}, {22}),
     {22},
     "promote 22"},
    {"surplus goes",
     {{21, "w"}, {22, "g"}, {23, "w"}},
     {21, 22, 23},
     {},
     2,
     membership({21, 22, 23}, {}),
     {},
     "remove 22"},
    {"no successor, no departure",
     {{21, "w"}, {22, "w"}, {23, "g"}},
     {21, 22, 23},
     {},
     3,
     membership({21, 22, 23}, {}),
     {},
     "nothing"},
    {"the lost go at once",
     {{21, "w"}, {22, "w"}, {23, "l"}},
     {21, 22, 23},
     {},
     3,
     membership({21, 22, 23}, {}),
     {},
     "remove 23"},
    {"the lost do not count",
     {{21, "w"}, {22, "g"}, {23, "l"}, {24, "w"}},
     {21, 22, 23},
     {24},
     2,
     membership({21, 22, 23}, {24}),
     {24},
     "promote 24, remove 22, remove 23"},
    {"a learner that is gone goes",
     {{21, "w"}, {22, "g"}},
     {21},
     {22},
     1,
     membership({21}, {22}),
     {22},
     "remove 22"},
    {"a learner that nobody knows goes",
     {{21, "w"}},
     {21},
     {},
     1,
     membership({21}, {50}),
     {},
     "remove 50"},
    {"a voter that nobody knows goes",
     {{21, "w"}, {22, "w"}},
     {21, 22},
     {},
     2,
     membership({21, 22, 50}, {}),
     {},
     "remove 50"},
    {"this copy is too old", {{21, "w"}}, {21}, {}, 1, membership({21}, {100}), {}, "nothing"},
    {"the directory has not heard of all voters",
     {{21, "w"}, {22, "w"}, {23, "g"}},
     {21, 22},
     {},
     2,
     membership({21, 22, 23}, {}),
     {},
     "nothing"},
    {"the last voter stays", {{21, "g"}}, {21}, {}, 1, membership({21}, {}), {}, "nothing"},
};

TEST(NextChange, OfAPartition) {
    for (const Case& which : partition_cases) {
        const State state = state_of(which);
        const auto change = next_change(state, kGroup, which.now, [&](ReplicaId id) {
            return std::ranges::find(which.caught_up, id.value) != which.caught_up.end();
        });
        EXPECT_EQ(text_of(change), which.expected) << which.name;
        if (change) {
            EXPECT_TRUE(raft::apply(*change, which.now).has_value()) << which.name;
        }
    }
}

TEST(NextChange, NobodyElseLeavesAJointMembershipThatStays) {
    const State state = cluster_of(3);
    raft::Membership joint = membership({4, 5}, {}, {4});
    joint.auto_leave = false;
    EXPECT_EQ(text_of(next_change(state, kGroup, joint, [](ReplicaId) { return true; })), "leave");
}

TEST(NextChange, OfADroppedOrUnknownPartitionThereIsNone) {
    State state = cluster_of(3);
    const auto always = [](ReplicaId) { return true; };
    EXPECT_EQ(next_change(state, GroupId{9}, membership({1}, {}), always), std::nullopt);
    ASSERT_TRUE(state.apply(DropKeyspace{KeyspaceId{1}}).has_value());
    EXPECT_EQ(next_change(state, kGroup, membership({1}, {}), always), std::nullopt);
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
    const auto apply = [&state](const Command& command) {
        EXPECT_TRUE(state.apply(command).has_value()) << name_of(command);
    };
    expect({1}, 6);
    apply(SetDirectoryVoters{{NodeId{1}, NodeId{2}, NodeId{3}}});
    expect({1, 2, 3}, 6);
    apply(SetDirectoryVoters{{NodeId{2}, NodeId{3}, NodeId{4}}});
    expect({2, 3, 4}, 6);
    EXPECT_TRUE(now.is_learner(state.find(NodeId{1})->directory_replica));
    apply(Remove{NodeId{2}});
    expect({3, 4}, 5);
    const ReplicaId old = state.find(NodeId{3})->directory_replica;
    apply(ReplicaLost{kDirectoryGroup, old, NodeId{3}});
    expect({3, 4}, 5);
    EXPECT_EQ(now.find(old), nullptr);
}

}  // namespace
}  // namespace distkv::directory::test
