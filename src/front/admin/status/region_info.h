// Regions as JSON: GET /v1/regions, GET /v1/lag. Pure.
#pragma once

#include <functional>

#include "directory/state.h"
#include "admin/status/region_watch.h"
#include "wire/json.h"

namespace distkv::node {

// {"regions":[{"name":"us-east","place":"Ashburn, Virginia","latitude":39.04,"longitude":-77.49,
//   "aliases":["us-east-1"],"nodes":3,"nodes_up":3,"healthy":true,"home_of":["default"]}],
//  "round_trips":[{"from":"us-east","to":"eu-west","ms":80.2,"floor_ms":54.1}]}
//
// Null means unknown. Each pair of regions comes once; `floor_ms` is what light in fibre needs.
wire::Json regions_json(const directory::State& directory, const RegionReports& reports,
                        const std::function<bool(base::NodeId)>& is_up);

// {"keyspaces":[{"keyspace":"default","home":"us-east",
//   "regions":[{"region":"eu-west","state":"following","age_ms":43,"behind":0}]}]}
//
// state: "following", "copying" until the first copy is complete, "paused", or "silent" if a
// branch's leader there was not heard. The age is the oldest partition's; `behind` counts entries.
wire::Json lag_json(const directory::State& directory, const RegionReports& reports);

}  // namespace distkv::node
