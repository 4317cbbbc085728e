// A global keyspace has one group for each partition, whose voters *span* three or more regions
// (decision 50). It has no branches, so Keyspace::regions is empty, and Global::span names them.
//
// A change of mode passes through a state that has both protections:
//
//     primary  ── SetPolicy ──►  branches, and voters that spread  ── SetRegions ──►  global
//     global   ── SetPolicy ──►  branches, and voters that gather  ── PlaceAll ────►  primary
#pragma once

#include "directory/state.h"

namespace distkv::directory {

inline constexpr std::size_t kSpanMin = 3;  // The fewest regions of which any one may die.

// Whether a majority of voters on these nodes outlives the loss of any one region.
[[nodiscard]] bool survives_any_region(const State& state, const std::vector<NodeId>& nodes);

// Returns how many voters each region should have: one, and more up to the replication factor if
// the group still survives any region. Empty if too few regions have a node that takes replicas.
[[nodiscard]] std::map<RegionId, std::size_t> seats_of(const State& state, const Policy& policy);

// Returns the nodes of the wanted replicas, ascending.
[[nodiscard]] std::vector<NodeId> wanted_nodes(const Branch& branch);

// Whether the branch has a region, and a voter or a wanted replica outside it.
[[nodiscard]] bool has_outliers(const State& state, const Branch& branch);

// Whether the branch must keep its voters in other regions, because it has no standby yet.
[[nodiscard]] bool needs_outliers(const State& state, GroupId group);
// Whether it is a home of a global keyspace, or of one that becomes global.
[[nodiscard]] bool must_span(const State& state, const Branch& branch);

// Whether a home that becomes global needs its branches no more, and they have no orphans left.
[[nodiscard]] bool can_do_without_branches(const State& state, GroupId home);

// Returns the policy that a keyspace in these regions gets when it has become primary on its way.
[[nodiscard]] Policy at_its_goal(Policy policy, const std::vector<RegionId>& regions);
// Returns the command for that second step; nullopt if it has no goal, or is not primary yet.
[[nodiscard]] std::optional<SetPolicy> step_to_goal(const State& state, KeyspaceId id);

// Counts the partitions that do not have the mode of their keyspace's policy yet.
[[nodiscard]] std::size_t changing_partitions(const State& state, KeyspaceId id);

}  // namespace distkv::directory
