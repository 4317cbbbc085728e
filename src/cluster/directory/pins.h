// The one rule of residency (decision 51). The directory asks it about replicas and branches, and
// each node asks it about every call that may carry keys or values (coordinator/border.h).
//
// A pin that is narrower than the one before does not hold at once. The keyspace is *pinning* until
// each node that the old pin allowed has sent ConfirmPin.
#pragma once

#include "directory/state.h"

namespace distkv::directory {

// Returns the live keyspace whose pin a view or a list of orphans has, or else null.
[[nodiscard]] const Keyspace* source_of(const State& state, const Policy& policy);
// Returns the pin that a new keyspace gets: that of its source, or else its own.
[[nodiscard]] Pin pin_for(const State& state, const Policy& policy);

// Whether keys and values of the keyspace may reach that node.
[[nodiscard]] bool may_hold(const State& state, const Keyspace& keyspace, NodeId node);

// Returns the nodes that keep it pinning, ascending. A removed node is no longer the cluster's.
[[nodiscard]] std::vector<NodeId> unconfirmed_nodes(const State& state, const Keyspace& keyspace);

// Returns "eu-west,eu-central".
[[nodiscard]] std::string list_of(const State& state, const std::vector<RegionId>& regions);

}  // namespace distkv::directory
