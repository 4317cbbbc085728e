// The answers about regions, from the reports of the nodes. Pure.
#pragma once

#include "admin/api/regions.h"
#include "admin/status/region_report.h"
#include "directory/state.h"

namespace distkv::admin {

RegionList region_list(const directory::State& directory, const RegionReports& reports,
                       const std::function<bool(NodeId)>& is_up);
LagList lag_list(const directory::State& directory, const RegionReports& reports);
// Returns SetRegions::kept_until for that command: for each region that an active keyspace gives
// up, the time up to which all remaining regions have its writes.
std::map<directory::RegionId, Hlc> kept_by_survivors(const directory::State& directory,
                                                     const directory::SetRegions& command,
                                                     const RegionReports& reports);

std::vector<std::string> region_names(const directory::State& directory,
                                      const std::vector<directory::RegionId>& regions);

}  // namespace distkv::admin
