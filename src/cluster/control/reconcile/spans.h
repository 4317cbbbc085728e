// Plans the groups that reach over regions (directory/global.h). Placement balances their replicas
// within each region, and this joins the results.
#pragma once

#include "control/probes/probes.h"

namespace distkv::control {

// The most replicas that join or leave one node at a time. Each is a snapshot in flight, of which a
// host accepts only so many; empty ones arrive as fast as they are placed.
inline constexpr std::size_t kMovesPerNodeMax = 8;

// Returns the nodes of each partition's voters, the best leader first; none if too few regions have
// a node. The keyspace need not exist yet.
std::vector<std::vector<NodeId>> plan_span(const directory::State& state, const Probes& probes,
                                           KeyspaceId id, const directory::Policy& policy,
                                           std::uint64_t partitions);

// Returns the next few steps of all global keyspaces, and of those that have been global.
std::vector<directory::Command> next_span_steps(const directory::State& state,
                                                const Probes& probes);

}  // namespace distkv::control
