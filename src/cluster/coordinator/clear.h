// FLUSHDB at the leader of a primary partition. A Clear removes all rows, but escrow counters must
// stay. So the leader refuses if it may have some, and the coordinator then removes key by key.
#pragma once

#include "partition/partitions.h"

namespace distkv::coordinator {

// The whole text of that kInvalid. Only a coordinator of release 1.0 passes it on to its client.
inline constexpr std::string_view kMayHaveCounters =
    "ERR FLUSHDB might delete escrow counters; send it to an upgraded node";

Task<Result<model::Reply>> clear_here(partition::Partitions& partitions, GroupId group,
                                      const model::Request& request);

}  // namespace distkv::coordinator
