// The background work for the placement of keyspaces: confirming that this node obeys a pin,
// opening a new child keyspace, and moving homes that follow the sun. Each step is derived from the
// directory, so after a crash it is simply repeated.
#pragma once

#include "admin/status/region_watch.h"
#include "metrics/metrics_text.h"
#include "node/assembly.h"

namespace distkv::node {

// Runs as long as the node. It sleeps while no keyspace needs it.
Task<void> keep_places(Running& node, admin::RegionWatch& watch);

// The ledger counts the traffic of pinned keyspaces by region. The first reactor saves it for all,
// so the others must still be running. keep_ledger() calls save_ledger() every few seconds; cancel
// it before the last call at shutdown.
Task<void> keep_ledger(Running& node, admin::RegionWatch& watch);
Task<void> save_ledger(Running& node, admin::RegionWatch& watch, MonoTime due);

void write_places(const Running& node, metrics::MetricsText& text);

}  // namespace distkv::node
