// Finds hot partitions: those with many times the requests of the others, and enough to matter.
//
// plan_leaders() moves leaders away from nodes with too many requests. That cannot help a partition
// that overloads any node; this list reports those.
#pragma once

#include "placement/cluster.h"

namespace distkv::placement {

struct HotOptions {
    std::uint64_t times_others = 8;  // Hot means above this multiple of the others' mean rate,
    std::uint64_t rate_min = 1000;   // and at least this many requests a second.
};

struct HotPartition {
    PartitionName partition;
    std::uint64_t requests_per_s = 0;

    bool operator==(const HotPartition&) const = default;
};

// The hottest first.
std::vector<HotPartition> hot_partitions(const Cluster& cluster, const HotOptions& options = {});

}  // namespace distkv::placement
