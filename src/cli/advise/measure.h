// Asks a running cluster for what the advisor shows beside its formulas.
#pragma once

#include "cli/admin/admin_client.h"
#include "cli/advise/figures.h"
#include "cli/advise/lint.h"

namespace distkv::cli::advise {

inline constexpr std::string_view kProbeKey = "distkv:advise:probe";

// Counts only the nodes that take data, so a region that is just a third voter has none.
Task<Result<admin::RegionList>> measure_planet(const AdminClient& client);

// Adds the staleness of its copies, its last failover, and its size on the disks.
Task<Result<void>> measure_keyspace(const AdminClient& client, std::string name, Measured& into);

// Adds the median times of reads and writes of kProbeKey at a node of each region.
Task<Result<void>> probe_keyspace(const AdminClient& client, admin::KeyspaceInfo keyspace,
                                  Measured& into);

// Leaves out the nodes that are down, or do not say what is hot.
Task<Result<Watch>> watch_cluster(const AdminClient& client, Duration length);

}  // namespace distkv::cli::advise
