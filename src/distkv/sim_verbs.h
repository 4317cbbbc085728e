// The scenarios of the simulated planet, on the command line.
#pragma once

#include "distkv/options.h"
#include "distkv/sim_cluster.h"
#include "distkv/sim_demo.h"
#include "distkv/sim_raft.h"

namespace distkv::distkv {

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

}  // namespace distkv::distkv
