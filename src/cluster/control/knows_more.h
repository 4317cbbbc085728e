// Why a node stops that knows decisions which its cluster has forgotten (directory/rejoin.cc). Each
// start would let it act on them for a few seconds, so the program asks not to be restarted.
#pragma once

#include <string_view>

namespace distkv::control {

inline constexpr std::string_view kKnowsMore =
    "this node knows changes of keyspaces, users or nodes that the others have lost, as after a "
    "start on an old disk. It stops, and keeps its data. See \"Disks that fail\" in "
    "docs/operate/failover.md";

}  // namespace distkv::control
