// One simulated run of partitions on the versioned store, with the real hosts, engines and calls
// between nodes. Clients on every node retry unanswered requests. All faults happen except those
// that destroy a disk: the membership is fixed, so nothing could replace a lost replica.
#pragma once

#include "sim/planet.h"
#include "sim/report.h"

namespace distkv::scenario {

struct PartitionRun {
    std::uint64_t seed = 1;
    std::size_t nodes = 3;
    Duration length = std::chrono::seconds(60);
    // Clients use only keys with a lifetime, so writes are rare. With frequent writes, the newest
    // entry keeps a new leader's stamps high enough, and a broken promise to a read would not show.
    bool only_lifetimes = false;
};

sim::RunReport run_partitions(const PartitionRun& run);

}  // namespace distkv::scenario
