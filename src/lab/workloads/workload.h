// A workload is one part of a simulated run of whole nodes: a client load (clients/), a source of
// faults (faults/) or a checker (checkers/). Each is one file, and one line in registry.cc.
//
// Its constructor sets it up, before any machine starts. It may schedule events, declare counters
// and add watchers (testbed.h). A workload outlives crashes: its tasks die with their machine, and
// its members stay.
#pragma once

#include "workloads/testbed.h"
#include "world/scope.h"

namespace distkv::workloads {

class Workload {
public:
    explicit Workload(Testbed& bed) : bed_(bed), run_(bed.run) {}
    virtual ~Workload() = default;
    Workload(const Workload&) = delete;
    Workload& operator=(const Workload&) = delete;

    // May change the options of a node, before each of its starts.
    virtual void configure(NodeId /*node*/, node::AssemblyOptions& /*options*/) {}

    // These spawn the tasks of a machine, at each of its starts. A server has joined by then.
    virtual void start_on_server(world::Scope& /*tasks*/, node::Running& /*running*/) {}
    virtual void start_on_reactor(world::Scope& /*tasks*/, node::Running& /*running*/) {}
    virtual void start_on_client(world::Scope& /*tasks*/, World& /*world*/) {}

    // Runs at the end, unless a violation has stopped the run early.
    virtual void check() {}

    // Runs after check(), if the directory has a leader. Reports what the cluster has not finished.
    virtual void check_settled(const node::Running& /*leader*/) {}

    // Spawns tasks on a client's machine once all checks have passed. The other clients are gone
    // then, and the cluster runs on until these tasks have ended. Only mixed runs get this far.
    virtual void start_afterwards(world::Scope& /*tasks*/, World& /*world*/) {}

protected:
    Testbed& bed_;
    const ClusterRun& run_;
};

// Sets up the workloads that take part in this run.
std::vector<std::unique_ptr<Workload>> make_workloads(Testbed& bed);

}  // namespace distkv::workloads
