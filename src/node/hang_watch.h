// Watches for faults in which the process still answers but cannot do its work, and reports them as
// conditions in the node's probes.
//
// The first is a disk that finishes no write. The clock saves its upper bound all the time, so this
// is noticed even on an idle node. Such a node can store nothing, not even a vote or a change of
// the directory. So it stops listening to the other nodes until the disk is back. They replace it
// as they replace a node that is cut off, and its probes tell them why.
//
// The second is a home that waits for its permission to write. All nodes may be up meanwhile, so
// only its leader knows that clients cannot write. The third is that this node cannot reach the
// directory's leader. Raft's messages take no detour, so other replicas must lead then.
//
// The watch also closes the RESP connections once the node has been removed from its cluster.
#pragma once

#include "node/assembly.h"
#include "world/switchboard.h"

namespace distkv::node {

// Far above what a busy disk takes for a sync, and low enough for a failover within 15 s.
inline constexpr Duration kDiskHangsAfter = std::chrono::seconds(4);

// Runs until it is cancelled.
Task<void> watch_for_hangs(Running& running, world::Switchboard& switchboard);

}  // namespace distkv::node
