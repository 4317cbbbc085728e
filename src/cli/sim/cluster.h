// `distkv sim cluster`: whole nodes and their clients under faults, one seed or many.
#pragma once

#include "cli/sim/swarm.h"

namespace distkv::cli {

struct SimCluster : SwarmOptions {
    SimCluster() { length = std::chrono::minutes(2); }

    std::size_t nodes = 0;  // In one region. 0: the seed decides.
    std::size_t regions = 1;
    std::size_t nodes_per_region = 0;  // With several regions. 0: the seed decides.
    bool mixed = false;                // The seed decides the size and the features.
    bool disasters = false;
    bool transactions = false;
    bool active = false;
    bool global = false;
    bool places = false;
    bool feeds = false;
    bool event_streams = false;
    bool lifetimes = false;
    bool splits = false;
    std::size_t reactors = 0;  // 0: by the seed.
    std::string example;
};

Scenario cluster_scenario(const SimCluster& options);

Result<Exit> run_sim_cluster(const SimCluster& options, const Output& output);

}  // namespace distkv::cli
