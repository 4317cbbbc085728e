// The directory for operators: counts for each node and keyspace, and the changes in progress.
#pragma once

#include "directory/state.h"

namespace distkv::directory {

struct NodeOverview {
    NodeId node;
    MemberState state{};
    std::size_t replicas = 0;  // Wanted replicas.
    std::size_t coming = 0;    // Wanted replicas that are not voters yet.
    std::size_t leaving = 0;   // Gone, and not destroyed yet.
};

// A partition counts once, however many of its branches are in that state.
struct KeyspaceOverview {
    KeyspaceId keyspace;
    std::string name;
    KeyspaceState state{};
    std::size_t partitions = 0;  // Partitions that exist.
    std::uint64_t replication_factor = 0;
    std::size_t changing = 0;       // Partitions on the way to what is wanted, founding ones too.
    std::size_t short_of = 0;       // Partitions with fewer wanted voters than the factor.
    std::size_t lost_majority = 0;  // Partitions that need an operator.
};

struct ChangeOverview {
    GroupId group;
    KeyspaceId keyspace;
    model::SlotRange slots;
    bool lost_majority = false;
    std::vector<ReplicaId> coming;
    std::vector<ReplicaId> leaving;
};

struct Overview {
    std::vector<NodeOverview> nodes;  // Without tombstones.
    std::vector<KeyspaceOverview> keyspaces;
    std::vector<ChangeOverview> changes;  // The first `changes_max` of them.
    std::size_t changes_in_all = 0;
};

Overview describe(const State& state, std::size_t changes_max);

std::string_view name_of(MemberState state);
std::string_view name_of(KeyspaceState state);
std::string_view name_of(Role role);

}  // namespace distkv::directory
