// One simulated run of whole nodes, as `distkv server` runs them, with clients that speak RESP. The
// cluster grows from one node. Later an extra node joins, and an old one leaves: it is drained, or
// dies with its disk, and is then removed. All kinds of faults happen meanwhile.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "node/assembly.h"
#include "scenario/places.h"
#include "sim/planet.h"
#include "sim/report.h"

namespace distkv::scenario {

inline constexpr std::size_t kClusterNodesMax = 9;  // Per region.

struct ClusterRun {
    std::uint64_t seed = 1;
    std::size_t nodes = 3;  // If there are at least three, one more joins later.
    bool calm = false;
    Regions regions = {};  // Where machines stand, clients too; see places.h.
    // Each of `regions` is a region of the cluster too, and all have equally many nodes. The
    // default keyspace has its home in the first and branches in the others. Some branches are
    // added later.
    bool branches = false;
    // Whole regions die and are cut off. Nodes are replaced only in every fifth seed, in which a
    // region loses its disks. Needs `branches`.
    bool disasters = false;
    bool random_disasters = true;  // false: only `plan` makes a home fail or move.
    std::uint64_t database = 0;    // The clients' database. A first write creates it, if not 0.
    // All nodes start with an older program and are upgraded one by one. One node is upgraded early
    // and then rolled back for a while.
    bool upgrades = false;
    // More clients use all types, scripts, blocking commands, channels and tracking. They change
    // the whole course of a seed.
    bool applications = false;
    time::Duration length = std::chrono::seconds(120);
    std::function<void(std::string_view line)> story = {};  // Receives the nodes' log lines.
    std::function<void(sim::Planet& planet)> plan = {};     // Schedules additional faults.
    std::function<void(const node::Running&)> watch = {};   // Called after each event of a node.
};

// Few failovers finish in bad weather, so every third run has disasters and no other faults.
inline bool is_calm_run(const ClusterRun& run) {
    return run.calm || (run.disasters && run.seed % 3 == 0);
}

// Returns a cluster size for a swarm. Sizes vary from seed to seed.
constexpr std::size_t cluster_nodes(std::uint64_t seed) {
    constexpr std::size_t kNodes[] = {3, 1, 5, 3, 9};
    return kNodes[seed % 5];
}

// Alternates between regions of one node and regions of three.
constexpr std::size_t cluster_nodes(std::uint64_t seed, std::size_t regions) {
    return regions == 1 ? cluster_nodes(seed) : regions * (seed % 2 == 0 ? 3 : 1);
}

struct ClusterCounts {
    std::uint64_t acknowledged = 0;
    std::uint64_t after_healing = 0;
    std::uint64_t operations_judged = 0;
    std::uint64_t undecided = 0;
    std::uint64_t states_compared = 0;
    std::uint64_t replicas_created = 0;
    std::uint64_t replicas_destroyed = 0;
    std::uint64_t drained = 0;       // Nodes that were drained and removed.
    std::uint64_t buried = 0;        // Nodes that died with their disk.
    std::uint64_t bits_flipped = 0;  // In the log of one node.
    std::uint64_t spoiled = 0;       // Replicas that were corrupted on purpose.
    std::uint64_t replaced = 0;
    std::uint64_t branches_compared = 0;  // Replicas compared with their home.
    std::uint64_t ages_judged = 0;
    std::uint64_t levels_judged = 0;      // Answers to travellers.
    std::uint64_t sooner_than_light = 0;  // Answers that their clocks show as faster than light.
    std::uint64_t disasters = 0;
    std::uint64_t failovers = 0;
    std::uint64_t lossy_failovers = 0;
    std::uint64_t losses_told = 0;  // To the sessions that keep tallies.
    std::uint64_t cuts = 0;
    std::uint64_t writes_read_back = 0;  // Writes of the ledger.
    std::uint64_t writes_lost = 0;       // Those that were acknowledged and are missing.
    std::uint64_t orphans = 0;
    std::uint64_t hung_disks = 0;                       // Disasters of that kind.
    std::uint64_t old_disks = 0;                        // Nodes that went back to a backup.
    std::uint64_t outdated_homes = 0;                   // Failovers because of that.
    std::map<std::string, std::uint64_t> applications;  // What their checkers judged, by name.
};

struct ClusterReport : sim::RunReport {
    ClusterCounts counts;
    std::vector<std::string> unfinished;  // What differs from the directory's plan at the end.
    bool all_healed = false;              // No machine was left broken for good.
};

ClusterReport run_cluster(const ClusterRun& run);

}  // namespace distkv::scenario
