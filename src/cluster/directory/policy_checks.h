// Which settings a keyspace may have, and in which regions and on which nodes it may be. Each check
// fails in an operator's words. The commands that create or change a keyspace make them.
#pragma once

#include "directory/state.h"

namespace distkv::directory {

// All checks of a new keyspace but that of its level, and all checks of a new policy.
Result<void> check_new(const State& state, const CreateKeyspace& command);
Result<void> check_new_policy(const State& state, KeyspaceId id, const Policy& policy);

Result<void> check_policy(const State& state, const Policy& policy,
                          const std::vector<RegionId>& places, std::uint64_t partitions);
Result<void> check_level(model::Level level);
Result<void> check_version(const Keyspace& keyspace, std::uint64_t expected);
Result<void> check_new_mode(const Keyspace& keyspace);
// Fails if no keyspace could be global in the regions that the policy names.
Result<void> check_span(const State& state, const Policy& policy);
// The first region is that of the home. There must be one.
Result<void> check_regions(const State& state, const std::vector<RegionId>& regions);
// Fails if the cluster cannot have that many more branches.
Result<void> check_room(const State& state, std::size_t partitions);
// `placement` has the nodes of each partition. They must be in the region, unless that is 0.
Result<void> check_placement(const State& state, const std::vector<std::vector<NodeId>>& placement,
                             std::uint64_t replication_factor, RegionId region);

}  // namespace distkv::directory
