// Fills views and indexes from the feeds of their sources (docs/decisions/0048-views.md). The node
// that leads the first partition of a view runs it. Two runners do no harm: a partition takes a
// batch only if its cursor is as the runner has read it.
#pragma once

#include "node/assembly.h"

namespace distkv::node {

// Runs until cancelled.
Task<void> run_views(Running& node);

}  // namespace distkv::node
