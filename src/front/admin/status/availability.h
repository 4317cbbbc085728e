// Decides whether clients should use a region for a keyspace, as a node of that region sees it.
//
// Clients avoid a region for a minute after one failed check. So the death of the home must not
// make all other regions fail their checks: those can hold requests until there is a new home.
#pragma once

#include "admin/status/region_report.h"
#include "directory/state.h"

namespace distkv::admin {

struct KeyspaceInRegion {
    KeyspaceId keyspace;
    directory::RegionId region;
};

// Returns kRetry if a majority of the directory's voters, or of a partition's replicas, is silent.
// The region's own replicas count; the home's count if the region has none. `group` is the
// directory's own group. Only replicas that really vote count, not those that are wanted to.
Result<void> check_majorities(const directory::State& directory, const raft::Membership& group,
                              KeyspaceInRegion asked, const std::function<bool(NodeId)>& is_up);

// Returns kRetry if the setting `access` keeps clients from writing. Views are exempt, because they
// are always read-only.
Result<void> check_access(const directory::Keyspace& keyspace);

// Returns kRetry if the keyspace needs another home or standby, and the directory cannot commit.
// `appends` says whether a node is up, and its log takes the directory's entries.
Result<void> check_steering(const directory::State& directory, const raft::Membership& group,
                            KeyspaceId keyspace, const std::function<bool(NodeId)>& appends);

// Returns kRedirect if the region's copy is older than tolerated. If a majority has reported but
// the home has not, all copies age alike, so the copy is measured against the freshest one.
Result<void> check_lag(const directory::State& directory, const raft::Membership& group,
                       KeyspaceInRegion asked, const RegionReports& reports,
                       std::chrono::milliseconds tolerated);

}  // namespace distkv::admin
