// One simulated run of whole nodes, as `distkv server` runs them, with clients that speak RESP. The
// cluster grows from one node. Later an extra node joins, and an old one leaves: it is drained, or
// dies with its disk, and is then removed. All kinds of faults happen meanwhile. The
// clients, the operators and the checkers are workloads (workloads/workload.h).
#pragma once

#include "scenario/places.h"
#include "sim/report.h"
#include "workloads/cluster_run.h"

namespace distkv::scenario {

using workloads::ClusterRun;
using workloads::kExamples;

inline constexpr std::size_t kClusterNodesMax = 300;

// Returns a cluster size for a swarm. Sizes vary from seed to seed.
constexpr std::size_t cluster_nodes(std::uint64_t seed) {
    constexpr std::size_t kNodes[] = {3, 1, 5, 3, 9};
    return kNodes[seed % 5];
}

// Alternates between regions of one node and regions of three.
constexpr std::size_t cluster_nodes(std::uint64_t seed, std::size_t regions) {
    return regions == 1 ? cluster_nodes(seed) : regions * (seed % 2 == 0 ? 3 : 1);
}

// Returns a run whose size and features are drawn from the seed, each independently of the others.
ClusterRun mixed_run(std::uint64_t seed);

struct ClusterReport : sim::RunReport {
    std::vector<std::string> unfinished;  // What differs from the directory's plan at the end.
};

ClusterReport run_cluster(const ClusterRun& run);

}  // namespace distkv::scenario
