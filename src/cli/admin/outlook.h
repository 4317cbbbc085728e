// Says what a keyspace survives, and what a write to it costs from each region.
#pragma once

#include <string>

#include "admin/api/keyspaces.h"
#include "admin/api/regions.h"

namespace distkv::cli {

// Returns whole lines; none for a keyspace in a cluster of one region.
std::string outlook_of(const admin::KeyspaceInfo& keyspace, const admin::RegionList& planet);

}  // namespace distkv::cli
