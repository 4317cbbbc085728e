// Works out what `distkv failover run` would do to the homes in a region, without changing
// anything.
#pragma once

#include "admin/status/safety.h"
#include "control/failover/succession.h"

namespace distkv::admin {

struct KeyspacePlan {
    KeyspaceId keyspace;
    std::map<GroupId, FailoverWay> homes;
    FailoverWay way = FailoverWay::kPlanned;
    // An estimate if the home is silent: another region may turn out to be further ahead.
    directory::RegionId to;
    std::string obstacle = {};  // If it is impossible: what is wrong with the other regions.
};

// Says why a region cannot take the homes of a keyspace; empty if no reason is known.
using Obstacle = std::function<std::string(KeyspaceId, directory::RegionId)>;

// Returns a plan for each keyspace with homes in the region.
std::vector<KeyspacePlan> plan_failover(const Safety& safety, directory::RegionId region,
                                        const control::Survivors& survivors);

// Returns the commands without their times. Keyspaces that are undecided or impossible are left
// out.
std::vector<directory::FailOver> commands_for(const directory::State& state,
                                              const std::vector<KeyspacePlan>& plans);

FailoverPlan plan_info(const Safety& safety, directory::RegionId region,
                       const std::vector<KeyspacePlan>& plans, const RegionReports& reports,
                       const raft::Membership& directory_group);
std::vector<FailoverInfo> failover_infos(const directory::State& state,
                                         const Obstacle& obstacle = {});

// Whether all nodes of the region are about to leave. A living home is not handed to it.
bool is_draining(const directory::State& state, directory::RegionId region);

}  // namespace distkv::admin
