// The scenarios of the simulated planet, on the command line.
#pragma once

#include "cli/options.h"
#include "cli/sim/cluster.h"
#include "cli/sim/demo.h"
#include "cli/sim/raft.h"

namespace distkv::cli {

class SimVerbs {
public:
    void add_to(CLI::App& program, Actions& actions);

private:
    void add_raft(CLI::App& sim, Actions& actions);
    void add_cluster(CLI::App& sim, Actions& actions);
    void add_demo(CLI::App& sim, Actions& actions);

    SimRaft raft_;
    SimCluster cluster_;
    SimDemo demo_;
};

}  // namespace distkv::cli
