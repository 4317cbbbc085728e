// Where a keyspace is if no user has named its regions: in every region that takes data.
//
// While there is one such region, the keyspace has no regions of its own. When a second appears,
// the keyspace gets its home where its replicas are, and a branch in the other. No replica moves,
// so no group is ever stretched over regions. Only an operator removes a region.
#pragma once

#include "directory/state.h"

namespace distkv::directory {

// Returns the regions with a node that takes replicas, ascending.
std::vector<RegionId> regions_with_data(const State& state);

// Returns the level of a keyspace in that many regions, if no user names one.
constexpr model::Level default_level(std::size_t regions) {
    return regions > 1 ? model::Level::kSession : model::Level::kStrong;
}

// Returns the command that takes a keyspace to the regions that it lacks, as far as the cluster has
// room for their branches; nullopt if it stays as it is.
std::optional<SetRegions> next_spread(const State& state, KeyspaceId id);

// A majority of two needs both replicas, so the second would only double the deaths that fail a
// region over. Returns whether a keyspace in that many regions stays on one of this region's two
// nodes until there is a third. An async one does not: its only other copy may lack writes.
bool avoids_pairs(const State& state, const Policy& policy, std::size_t regions, RegionId region);
// Whether the branch keeps its single replica for that reason. One that has two keeps both.
bool stays_single(const State& state, const Branch& branch);

}  // namespace distkv::directory
