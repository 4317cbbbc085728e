// Makes the keyspace of a view, or of its successor (directory/contents.h). Its runner fills it.
#pragma once

#include "node/assembly.h"
#include "service/views.h"

namespace distkv::node {

// The keyspace gets the regions, the level and the protection of the source.
Task<Result<void>> create_view(Running& node, std::string name, service::View view,
                               std::uint64_t partitions, time::Budget budget);

// Begins to build `view`, which will replace the old one and has its settings. It drops the
// successor `begun`, and fails if there is another.
Task<Result<void>> rebuild_view(Running& node, KeyspaceId old, std::optional<KeyspaceId> begun,
                                service::View view, time::Budget budget);

// Whether this node knows a leader for each home of the keyspace.
bool is_led(const Running& node, KeyspaceId keyspace);

// Returns nullopt if no rebuild is under way.
std::optional<KeyspaceId> successor_of(const directory::State& state, KeyspaceId view);

}  // namespace distkv::node
