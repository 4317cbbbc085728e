// Reads a counter from the replica on a node, without the delay of a network.
#pragma once

#include "node/assembly.h"

namespace distkv::workloads {

// A replica has two ways to answer at once: the short one of a GET, and that of all other reads.
// This asks both, and returns the lower value, so that a bound is judged on both. A missing key
// counts as 0. Returns nullopt if neither answers.
std::optional<std::int64_t> count_at_own_replica(node::Running& node, const model::Context& context,
                                                 const Bytes& key);

}  // namespace distkv::workloads
