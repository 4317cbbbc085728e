// A reactor's view of the cluster. The first reactor does the work, and the others follow it.
#pragma once

#include "control/failover/failovers.h"
#include "control/probes/probes.h"
#include "control/reconcile/planner.h"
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
    // Returns the latest stamp of that node that is believed.
    [[nodiscard]] Hlc latest_from(NodeId node) const {
        return probes == nullptr ? time::kHlcMax : probes->clocks().latest_from(node);
    }

    control::DirectoryCopy copy;
    control::AddressBook addresses;
    control::Probes* probes = nullptr;  // Null while the log is opened.
};

// Watches the other nodes and talks to the directory. While this node leads the directory, it also
// places replicas and decides failovers.
struct ControlPlane {
    ControlPlane(Knowledge& knowledge, ReactorStorage& reactor);

    void start(world::Scope& actors, bool is_first);

    control::Probes probes;
    control::DirectoryClient directory;
    control::Parts parts;
    control::Planner planner;
    control::Failovers failovers;
};

}  // namespace distkv::node
