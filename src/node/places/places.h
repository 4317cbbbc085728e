// What a node does about pins, prefixes and the sun. Each step follows from the directory, so a
// crash costs only time.
#pragma once

#include "admin/status/region_watch.h"
#include "metrics/metrics_text.h"
#include "node/assembly.h"

namespace distkv::node {

// Runs as long as the node. It sleeps while no keyspace needs it.
Task<void> keep_places(Running& node, admin::RegionWatch& watch);

// The first reactor saves the ledger for all, so the others must still run. The first function
// calls the second every few seconds. Cancel it before a last call.
Task<void> keep_ledger(Running& node, admin::RegionWatch& watch);
Task<void> save_ledger(Running& node, admin::RegionWatch& watch, MonoTime due);

void write_places(const Running& node, metrics::MetricsText& text);

// These are its parts. Each makes one attempt.

// Makes sure that this node keeps the pin for good, and tells the directory.
Task<Result<void>> confirm_pin(Running& node, KeyspaceId keyspace);

// Runs while this node leads the directory, and a keyspace follows the sun.
Task<void> follow_sun(Running& node, admin::RegionWatch& watch);
[[nodiscard]] inline bool follows_sun(const directory::Keyspace& keyspace) {
    return keyspace.state == directory::KeyspaceState::kLive && keyspace.sun.is_set() &&
           !keyspace.sun.is_paused;
}

}  // namespace distkv::node
