// What each reactor of a node has for itself.
#pragma once

#include "node/assembly.h"
#include "node/assembly/control_plane.h"

namespace distkv::node {

// A reactor's store, log and groups, and its connection to other nodes.
struct ReactorStorage {
    // Recovers the log and the groups. Afterwards `host` and `partitions` exist.
    Task<Result<void>> open(const AssemblyOptions& options);

    World& world;
    clock::DurableClock& clock;
    Knowledge& knowledge;
    partition::Store store;
    world::Switchboard switchboard{world};
    peer::Calls calls{world, switchboard};
    std::unique_ptr<multiraft::Host> host = {};
    std::optional<partition::Partitions> partitions = {};
};

// What works on a reactor's replicas, and serves its clients.
struct ReactorServices {
    ReactorServices(ReactorStorage& storage, ControlPlane& plane, AssemblyOptions& options);

    // Starts the background work on replicas, other than the reconciler.
    void start(world::Scope& actors, Running& running);
    Task<void> list_orphans(Running& running);

    Result<void> outcome;  // An error if a service has stopped the node.
    replication::Replicator replicator;
    control::Reconciler reconciler;
    control::Auditor auditor;
    control::GrowthWatch growth;
    Duration compare_regions_every;
    coordinator::Coordinator coordinator;
    txn::Driver driver;
    ServedCluster served;
    resp::RespService service;
};

}  // namespace distkv::node
