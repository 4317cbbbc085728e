// The parts that each reactor of a node has for itself, grouped by the order in which they are
// built.
#pragma once

#include "control/failover/failovers.h"
#include "control/probes/probes.h"
#include "control/reconcile/planner.h"
#include "node/assembly.h"
#include "world/scope.h"

namespace distkv::node {

struct ReactorStorage;

// What the node knows about its cluster. The control plane writes it, and the storage of a reactor
// reads nothing else of the node.
struct Knowledge {
    explicit Knowledge(World& world) : copy(world), addresses(world, copy) {}

    [[nodiscard]] bool has_condition(NodeId node, control::Condition why) const {
        return probes != nullptr && probes->conditions_of(node).has(why);
    }
    // Returns the highest timestamp that this node accepts from that node, whose clock may be
    // wrong.
    [[nodiscard]] Hlc latest_from(NodeId node) const {
        return probes == nullptr ? time::kHlcMax : probes->clocks().latest_from(node);
    }

    control::DirectoryCopy copy;
    control::AddressBook addresses;
    control::Probes* probes = nullptr;  // Null while the log is opened.
};

// A reactor's view of the cluster. On the first reactor, it probes the other nodes and talks to the
// directory; the other reactors only receive the results. While this node leads the directory, it
// also places replicas and decides failovers.
struct ControlPlane {
    ControlPlane(Knowledge& knowledge, ReactorStorage& reactor);

    void start(world::Scope& actors, bool is_first);

    control::Probes probes;
    control::DirectoryClient directory;
    control::Parts parts;
    control::Planner planner;
    control::Failovers failovers;
};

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

// The services that maintain a reactor's replicas and serve its clients.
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
