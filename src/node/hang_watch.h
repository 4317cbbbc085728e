// Notices a disk that finishes no write. The clock writes its ceiling all the time, so this also
// works on an idle node.
//
// Such a node can store nothing, not even a vote or a change of the directory, but its process
// would go on answering. So it stops listening to the other nodes until the disk is back. They
// replace it as they replace a node that is cut off, and its probes tell them why.
//
// It also notices a home that waits for its permission. All nodes may be up meanwhile, so only its
// leader can tell the status that clients cannot write. And it notices that this node cannot reach
// the directory's leader: Raft's messages take no detour, so other replicas must lead then.
// When the node has been removed from its cluster, it closes the RESP connections.
#pragma once

#include "node/assembly.h"
#include "world/switchboard.h"

namespace distkv::node {

// Far above what a busy disk takes for a sync, and low enough for a failover within 15 s.
inline constexpr Duration kDiskHangsAfter = std::chrono::seconds(4);

// Runs until it is cancelled.
Task<void> watch_for_hangs(Running& running, world::Switchboard& switchboard);

}  // namespace distkv::node
