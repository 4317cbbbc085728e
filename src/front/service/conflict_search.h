// Reads the conflict logs of an active keyspace, for RESP and HTTP.
#pragma once

#include <map>

#include "commands/active/conflicts.h"
#include "service/cluster.h"

namespace distkv::service {

struct ConflictSearch {
    std::function<bool(const commands::Conflict&)> is_wanted;
    std::string from = {};   // An id, or its beginning.
    bool is_of_one = false;  // Only the row `from`, with its whole value.

    std::map<std::string, commands::Conflict> found = {};  // By id.
    // Empty if the search was complete. Otherwise it has found all rows before this id.
    std::string next = {};
    time::Hlc dropped_until = {};

    // Adds the rows that the client's region has. It reads a bounded number in each partition.
    world::Task<base::Result<void>> add_region(Cluster& cluster, model::Context context);
};

}  // namespace distkv::service
