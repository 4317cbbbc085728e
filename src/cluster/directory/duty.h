// What a node has to do about the replicas that the directory puts on it.
//
// The rule: **a node creates a replica only from a copy of the directory that is at least as new as
// a linearizable read of it that began after the process started.** An older copy may still want a
// replica that this node has since destroyed. Created again under its old id, that replica would
// have forgotten its votes and acknowledgements, and the other members would not know. Enough such
// replicas with the initial membership would even found the group a second time. A copy that is new
// enough cannot want it: a replica that may be destroyed is never wanted again, and ids are never
// reused. Within one process, copies only become newer.
//
// Everything else may be based on any copy, however old: what one copy allows a node to destroy
// stays gone, and a replica that is already on the disk starts by itself.
#pragma once

#include "directory/state.h"

namespace distkv::directory {

enum class Task : std::uint8_t {
    kFound,    // Create it with founding_membership(), if it is not there.
    kJoin,     // Create it without a membership, if it is not there.
    kKeep,     // It must exist: the group counts on it. If it does not, report ReplicaLost.
    kDestroy,  // Destroy it if it exists; report ReplicaGone in any case.
};

struct Duty {
    GroupId group;
    ReplicaId replica;
    Task task{};

    bool operator==(const Duty&) const = default;
};

// Returns the duties by ascending group. Within a group, destruction comes first: a host holds one
// replica of a group at a time. A gone replica that may not be destroyed yet causes no duty.
std::vector<Duty> duties_of(const State& state, NodeId node);

// Whether a replica on a node's disk is no longer needed. Nodes ask this of all their replicas,
// because one that the directory has erased appears in no duty. Returns false if the replica is
// still needed, or if this copy is too old to know it.
bool may_destroy(const State& state, GroupId group, ReplicaId replica);

}  // namespace distkv::directory
