// The scenarios of the simulated planet, on the command line.
#pragma once

#include "cli/options.h"
#include "cli/output.h"
#include "cli/sim/swarm.h"

namespace distkv::cli {

// `distkv sim cluster`: whole nodes and their clients under faults, one seed or many.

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

// `distkv sim raft`: replicated groups under faults, one seed or many, and what they have shown.

struct SimRaft : SwarmOptions {
    std::size_t voters = 3;
    bool members_stay = false;
};

Scenario raft_scenario(const SimRaft& options);

Result<Exit> run_sim_raft(const SimRaft& options, const Output& output);

// `distkv sim demo`: one run of whole nodes with a fixed plan of faults, told for people.

struct SimDemo {
    std::uint64_t seed = 1;
};

Exit run_sim_demo(const SimDemo& options, const Output& output);

void add_sim_verbs(Verb program);

// `distkv raft replay`: a group of consensus cores does, line by line, what a file says.
struct RaftReplay {
    std::string file;    // "-": the standard input.
    bool trace = false;  // What happened, instead of the state of each core.
};

// Prints as it goes. Exit code 2 at the first line that is wrong.
Exit run_raft_replay(const RaftReplay& options, const Output& output);

}  // namespace distkv::cli
