// Reads the conflict logs of an active keyspace, for RESP and HTTP.
#pragma once

#include "commands/active/conflicts.h"
#include "service/cluster.h"

namespace distkv::service {

// The rows of one key and rule.
struct Divergence {
    commands::Conflict last;
    Hlc first = time::kHlcMax;
    std::uint64_t losers = 0;
    std::set<model::RegionId> regions = {};  // The regions that made the conflicting writes.
};

struct ConflictSearch {
    std::function<bool(const commands::Conflict&)> is_wanted;
    std::string from = {};   // An id, or its beginning.
    bool is_of_one = false;  // Only the row `from`, with its whole value.
    bool is_report = false;  // It reads the late merges too, and more rows at once.

    std::map<std::string, commands::Conflict> found = {};  // By id.
    // Empty if the search was complete. Otherwise it has found all rows before this id.
    std::string next = {};
    Hlc dropped_until = {};

    // Adds the rows that the client's region has. It reads a bounded number in each partition.
    Task<Result<void>> add_region(Cluster& cluster, model::Context context);
    [[nodiscard]] std::vector<Divergence> report() const;
};

}  // namespace distkv::service
