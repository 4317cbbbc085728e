// Why a node stops whose history cannot be merged with that of its cluster. Each start would let it
// act on that history for a few seconds, so the program asks not to be restarted.
#pragma once

#include "base/prelude.h"

namespace distkv::control {

// It knows decisions that the cluster has forgotten (directory/apply/rejoin.cc).
inline constexpr std::string_view kKnowsMore =
    "this node knows changes of keyspaces, users or nodes that the others have lost, as after a "
    "start on an old disk. It stops, and keeps its data. See \"Disks that fail\" in "
    "docs/operate/failover.md";

// It has led a group alone that has other voters by now (raft::Core::is_outgrown).
inline constexpr std::string_view kIsOutgrown =
    "this node runs on an old disk, from a time when it had the only replica of its data. The "
    "other nodes have newer data, and lack what it has written since. It stops, and keeps its "
    "data. See \"Disks that fail\" in docs/operate/failover.md";

}  // namespace distkv::control
