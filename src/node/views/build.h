// Makes the keyspace of a view, or of its successor (directory/views.h). Its runner then fills it.
#pragma once

#include <string>

#include "node/assembly.h"
#include "service/views.h"

namespace distkv::node {

// The keyspace gets the regions, the level and the protection of the source.
Task<Result<void>> create_view(Running& node, std::string name, service::View view,
                               std::uint64_t partitions, time::Budget budget);

// Begins to build `view`, which will replace the old one and has its settings. It drops the
// successor `begun`, and fails if there is another.
Task<Result<void>> rebuild_view(Running& node, model::KeyspaceId old,
                                std::optional<model::KeyspaceId> begun, service::View view,
                                time::Budget budget);

// Whether this node knows a leader for each home of the keyspace.
bool is_led(const Running& node, model::KeyspaceId keyspace);

// Returns nullopt if no rebuild is under way.
std::optional<model::KeyspaceId> successor_of(const directory::State& state,
                                              model::KeyspaceId view);

}  // namespace distkv::node
