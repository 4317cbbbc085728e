// Says what a keyspace survives, and what a write to it costs from each region.
#pragma once

#include "admin/api/keyspaces.h"
#include "admin/api/regions.h"

namespace distkv::cli {

using Millis = std::optional<double>;  // nullopt: not measured.

Millis round_trip_ms(const admin::RegionList& planet, const std::string& one,
                     const std::string& other);

// Returns how long the home waits for other regions.
Millis commit_ms(const admin::KeyspaceInfo& keyspace, const admin::RegionList& planet);

// Whether a primary keyspace has no automatic failover.
bool waits_for_operator(const admin::KeyspaceInfo& keyspace);

// Returns one sentence.
std::string survival_of(const admin::KeyspaceInfo& keyspace);

// Returns whole lines; none for a keyspace in a cluster of one region.
std::string outlook_of(const admin::KeyspaceInfo& keyspace, const admin::RegionList& planet);

}  // namespace distkv::cli
