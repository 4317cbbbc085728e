// What a node says of itself in /health, and at its start.
#pragma once

#include "node/assembly.h"

namespace distkv::node {

// Says what is missing before this node can serve clients; empty if nothing. Partitions without a
// replica here are the concern of other nodes.
std::string waits_for(const Running& running);

// Says why this node turns clients away, however well the cluster is; empty if it does not.
std::string why_closed(const Running& running);

// Returns a warning for the operator about TLS, the clock or the network; empty if all is well.
std::string warning(const Running& running, const admin::TlsFacts& tls);

}  // namespace distkv::node
