// Where a keyspace is if no user has named its regions: in every region that takes data.
//
// While there is one such region, the keyspace has no regions of its own. When a second appears,
// the keyspace gets its home where its replicas are, and a branch in the other. No replica moves,
// so no group is ever stretched over regions. Only an operator removes a region.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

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

}  // namespace distkv::directory
