// What `cluster status` says when the silent nodes are, or were, the home of a keyspace. Pure.
#pragma once

#include "admin/status/cluster_status.h"

namespace distkv::admin {

// Says that a failover has happened, is about to, or waits for the operator; empty if none of
// these. The directory must have its majority.
std::string failover_advice(const ClusterStatus& status);

// Names a region that has lost its copy of a keyspace, if another region has a whole one.
std::string lost_branches(const directory::State& state);

// Names a keyspace that takes no writes although all nodes are well; empty if there is none.
std::string stopped_homes(const directory::State& state);

// Names a global keyspace that has too few regions to survive the loss of one; empty if none has.
std::string narrow_spans(const directory::State& state);

// Returns a sentence, after a space, for each keyspace that an old disk has lately cost writes.
std::string forgotten_writes(const ClusterStatus& status);

}  // namespace distkv::admin
