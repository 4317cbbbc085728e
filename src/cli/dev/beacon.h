// How `distkv cli` finds a running `distkv dev` of the same user, at any ports. The program holds
// an abstract Unix socket for each node, and the socket's name says where the node is. Unlike a
// file, such a name ends with its process, and is seen only where its ports are.
#pragma once

#include "cli/dev/plan.h"
#include "os/fd.h"

namespace distkv::cli {

// The nodes can be found while the result lives. Without sockets they can still be named by --at.
std::vector<os::Fd> announce_dev(const DevPlan& plan);

struct RespNode {
    std::string address;
    std::string region;
};
// Returns the nodes in the order of their addresses; none if no `distkv dev` runs. Fails if several
// run: a write must not go to one of them by chance.
Result<std::vector<RespNode>> find_dev();

}  // namespace distkv::cli
