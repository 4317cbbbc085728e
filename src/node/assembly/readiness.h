// The texts with which a node reports its readiness, at /health and in its log.
#pragma once

#include "directory/contents.h"
#include "node/assembly.h"
#include "world/world.h"

namespace distkv::node {

// Says what is missing before this node can serve clients; empty if nothing. Partitions without a
// replica here are the concern of other nodes.
std::string waits_for(const Running& running);

// Says why this node turns clients away, however well the cluster is; empty if it does not.
std::string why_closed(const Running& running);

// Returns a warning for the operator about TLS, the clock or the network; empty if all is well.
std::string warning(const Running& running, const admin::TlsFacts& tls);

// Logs what the node waits for, and returns once it has logged that the node is ready. `waits_for`
// says what is missing, and returns an empty text if nothing is.
Task<void> announce(World& world, std::function<std::string()> waits_for, directory::Endpoints at);

}  // namespace distkv::node
