// How a process becomes a member of a cluster: it is one already, or it joins, or it founds one.
#pragma once

#include "cli/server/node.h"
#include "node/joining/identity.h"

namespace distkv::cli {

// Runs in small worlds of its own, because a world needs the node's id, which is not known yet.
// Returns nullopt if it was asked to stop before it had joined. A member has its secrets on disk.
Result<std::optional<node::Identity>> learn_identity(const ServerOptions& options);

struct ReactorCounts {
    std::size_t wanted = 1;
    std::size_t running = 1;  // More, while surplus ones may have replicas.
};
// kInvalid: a single node wants fewer than it has had.
Result<ReactorCounts> count_reactors(const ServerOptions& options, const node::Identity& identity);

directory::MemberInfo info_of(const node::Settings& settings);

// Returns cluster.join as world::Streams takes it.
std::vector<std::string> join_endpoints(const node::Settings& settings);

}  // namespace distkv::cli
