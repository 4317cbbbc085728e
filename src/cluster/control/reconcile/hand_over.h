// Transfers a node's leaderships before it stops, so that no group has to wait for an election.
#pragma once

#include "multiraft/host.h"

namespace distkv::control {

// Returns the distance to that replica; nullopt if it would not remain the leader.
using Successor = std::function<std::optional<Duration>(GroupId, raft::ReplicaId)>;

// Transfers each group to the nearest voter, until this node leads nothing that another voter could
// lead, or until `due`. Returns how many groups it still leads.
Task<std::size_t> hand_over(World& world, multiraft::Host& host, Successor how_far, MonoTime due);

}  // namespace distkv::control
