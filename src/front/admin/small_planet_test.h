// A directory with three regions of one node each.
#pragma once

#include <gtest/gtest.h>

#include "directory/state.h"

namespace distkv::admin::test {

inline constexpr KeyspaceId kDefault{1};

inline directory::MemberInfo info_of(std::uint64_t node) {
    return {.endpoints = {.peer = "n" + std::to_string(node) + ":1", .resp = {}, .http = {}},
            .software = "1",
            .feature_level = 1};
}

inline void apply(directory::State& state, const directory::Command& command) {
    const auto done = state.apply(command);
    ASSERT_TRUE(done.has_value()) << done.error().detail;
}

// Returns a cluster with an active node for each name in `regions`.
inline directory::State nodes_in(const std::vector<std::string>& regions,
                                 std::uint64_t partitions) {
    directory::State state;
    apply(state, directory::Bootstrap{.cluster = {7},
                                      .name = "small",
                                      .created = {1},
                                      .feature_level = 1,
                                      .region = regions.front(),
                                      .incarnation = {.bytes = {1}},
                                      .info = info_of(1),
                                      .partitions = partitions,
                                      .replication_factor = 1});
    for (std::uint64_t node = 2; node <= regions.size(); ++node) {
        apply(state, directory::Join{.incarnation = {.bytes = {static_cast<std::uint8_t>(node)}},
                                     .region = regions[node - 1],
                                     .info = info_of(node),
                                     .said = {1}});
        apply(state, directory::StartServing{{node}});
    }
    return state;
}

// The default keyspace has two partitions. Its home is us-east, with branches in eu-west and Mars.
inline directory::State planet() {
    directory::State state = nodes_in({"us-east", "eu-west", "mars"}, 2);
    apply(state, directory::SetRegions{kDefault, 1, {{1}, {2}, {3}}});
    apply(state, directory::OpenBranches{kDefault, {2}, {{{2}}, {{2}}}});
    apply(state, directory::OpenBranches{kDefault, {3}, {{{3}}, {{3}}}});
    return state;
}

// Returns a group of the directory in which the first `count` nodes vote.
inline raft::Membership first_voters(const directory::State& state, std::uint64_t count) {
    raft::Membership group;
    for (std::uint64_t node = 1; node <= count; ++node) {
        group.voters.push_back({.id = state.find(NodeId{node})->directory_replica});
    }
    return group;
}

// Makes the branch in eu-west the confirmed standby of a home.
inline void protect(directory::State& state, GroupId home) {
    const GroupId branch = *state.followers_of(home).begin();
    test::apply(state, directory::SetStandbys{home, 1, 0, {}, {branch}});
    test::apply(state, directory::SetStandbys{home, 1, 1, {branch}, {branch}});
}

}  // namespace distkv::admin::test
