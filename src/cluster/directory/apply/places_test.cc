// The directory's part in places, above all when a command comes twice or late.
#include <gtest/gtest.h>

#include "directory/branch.h"
#include "directory/history_test.h"
#include "directory/next_change.h"
#include "directory/pins.h"

namespace distkv::directory::test {
namespace {

constexpr KeyspaceId kPlaced{1};
constexpr RegionId kFirstPlace{1};
constexpr RegionId kSecondPlace{2};

// Three regions of one node. The keyspace is in the first two.
State two_of_three_regions() {
    State state;
    done(state, bootstrap_of(2, 1));
    for (const std::uint64_t number : {2, 3}) {
        done(state, join_of(number, number == 2 ? "away" : "far"));
        done(state, StartServing{NodeId{number}});
    }
    done(state, SetRegions{kPlaced, 1, {kFirstPlace, kSecondPlace}});
    done(state, OpenBranches{kPlaced, kSecondPlace, {{NodeId{2}}, {NodeId{2}}}});
    return state;
}

template <class T>
SetPolicy with_setting(const State& state, T Policy::* setting, std::type_identity_t<T> value) {
    return set_policy(kPlaced, *state.find(kPlaced), setting, std::move(value));
}

TEST(DirectoryPins, AConfirmationCountsOnlyForItsOwnPin) {
    State state = two_of_three_regions();
    const Keyspace& keyspace = *state.find(kPlaced);
    done_once(state, with_setting(state, &Policy::pin, {{kFirstPlace, kSecondPlace}, at(1)}));
    EXPECT_EQ(State::decode(state.encode())->contents(), state.contents());
    const std::uint64_t first = keyspace.policy_version;
    done_once(state, ConfirmPin{kPlaced, first, NodeId{2}, at(2)});
    EXPECT_FALSE(may_hold(state, keyspace, NodeId{3}));
    refused(state, SetRegions{kPlaced, first, {kFirstPlace, RegionId{3}}}, Errc::kInvalid,
            "a copy in far, outside allow=home,away");

    done(state, SetRegions{kPlaced, first, {kFirstPlace}});
    done(state, with_setting(state, &Policy::pin, {{kFirstPlace}, at(3)}));
    unchanged(state, ConfirmPin{kPlaced, first, NodeId{2}, at(4)});
    EXPECT_EQ(unconfirmed_nodes(state, keyspace).size(), 3U);
    for (const std::uint64_t node : {1, 2, 3}) {
        done_once(state, ConfirmPin{kPlaced, keyspace.policy_version, NodeId{node}, at(5)});
    }
    EXPECT_EQ(keyspace.pins.back().holds_since, at(5));
    done(state, with_setting(state, &Policy::pin, {{kFirstPlace, kSecondPlace}, at(6)}));
    EXPECT_TRUE(unconfirmed_nodes(state, keyspace).empty()) << "a wider pin holds at once";
}

TEST(DirectoryChildren, OnlyTheFirstSearchCounts) {
    State state = two_of_three_regions();
    CreateKeyspace create{"eu", {.parent = kPlaced, .prefix = "eu:"}, at(1), {{NodeId{1}}}};
    const KeyspaceId child = done(state, create).keyspace;
    EXPECT_EQ(state.prefixes_of(*state.find(kPlaced)).ceded, std::vector<Bytes>{"eu:"});
    EXPECT_EQ(State::decode(state.encode())->contents(), state.contents());
    create.name = "de";
    create.policy.prefix = "eu:de:";
    refused(state, create, Errc::kInvalid, "overlaps that of 'eu'");
    done_once(state, OpenChild{child, false});
    unchanged(state, OpenChild{child, true});
    refused(state, DropKeyspace{kPlaced}, Errc::kInvalid, "drop that first");
    done_once(state, DropKeyspace{child});
    done_once(state, OpenChild{done(state, create).keyspace, true});
    EXPECT_TRUE(state.find(kPlaced)->children.empty());
}

// Until the lost voter has left, the directory takes the group for lost, and plans nothing for it.
TEST(DirectorySpans, AGroupThatGathersDropsItsOnlyWantedVoterWhenThatIsLost) {
    State state = two_of_three_regions();
    const GroupId home = state.branches_in(kPlaced).front();
    Contents contents = state.contents();
    contents.branches.at(home).reported_index = 5;
    auto& replicas = contents.branches.at(home).replicas;
    const ReplicaId lost = replicas.begin()->first;
    raft::Membership now;
    for (const std::uint64_t node : {1, 2, 3}) {
        const ReplicaId id = node == 1 ? lost : ReplicaId{50 + node};
        replicas[id] = {NodeId{node}, Wanted::kGone, 1, Role::kVoter, id == lost};
        now.voters.push_back({.id = id});
    }
    contents.cluster.next_replica = ReplicaId{100};
    const auto gathering = State::decode(contents.encode());
    ASSERT_TRUE(gathering.has_value()) << to_string(gathering.error());
    EXPECT_TRUE(has_lost_majority(*gathering->find(home)));
    const auto change = next_change(*gathering, home, now, [](ReplicaId) { return true; });
    ASSERT_TRUE(change.has_value());
    EXPECT_EQ(change->remove, std::vector{lost});
}

TEST(DirectorySun, AFormerLeaderMovesNothing) {
    State state = two_of_three_regions();
    const Keyspace& keyspace = *state.find(kPlaced);
    done(state, with_setting(state, &Policy::sun, {.follows_load = true}));
    done_once(state, FollowSun{kPlaced, keyspace.policy_version, {}, kSecondPlace, at(1)});
    refused(state, FollowSun{kPlaced, keyspace.policy_version, {}, kFirstPlace, at(2)},
            Errc::kInvalid, "plan again");
    done_once(state,
              SetRegions{.keyspace = kPlaced, .regions = keyspace.regions, .pauses_sun = true});
    refused(state, FollowSun{kPlaced, keyspace.policy_version, at(1), kFirstPlace, at(2)},
            Errc::kInvalid, "plan again");
}

TEST(DirectoryTags, OfOnePartitionHaveOneHome) {
    State state = two_of_three_regions();
    refused(state, with_setting(state, &Policy::tags, {{"a", kFirstPlace}, {"d", kSecondPlace}}),
            Errc::kInvalid, "'a' and 'd' are in one partition");
    done_once(state, with_setting(state, &Policy::tags, {{"a", kSecondPlace}}));
    EXPECT_FALSE(state.home_wanted(state.branches_in(kPlaced).front()));
    EXPECT_TRUE(state.home_wanted(state.branches_in(kPlaced).back()));
}

}  // namespace
}  // namespace distkv::directory::test
