// One simulated run of whole nodes, as `distkv server` runs them, and of clients who speak to them
// as Redis clients do. The cluster grows from one node; another joins later, and one that is there
// is drained and removed, or dies with its disk and is buried. Meanwhile everything fails.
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

inline constexpr std::size_t kClusterNodesMax = 9;  // Of a region.

struct ClusterRun {
    std::uint64_t seed = 1;
    std::size_t nodes = 3;  // That hold the cluster; one more joins when there are at least three.
    bool calm = false;
    Regions regions = {};  // Where machines stand, clients too; see places.h.
    // Each of these is a region of the cluster, too, and has as many nodes. The default keyspace
    // has its home in the first, and branches in all others, of which some come later.
    bool branches = false;
    // Whole regions die and are cut off, instead of one node that is replaced. Needs branches.
    bool disasters = false;
    bool random_disasters = true;  // false: only `plan` makes a home fail or move.
    std::uint64_t database = 0;    // That clients use; their first write makes it, unless it is 0.
    // All begin with a former program, and are restarted with this one, each in its turn. One is
    // put back to the former program for a while.
    bool upgrades = false;
    // More clients use all types, scripts, blocking commands, channels and tracking. They change
    // the whole course of a seed.
    bool applications = false;
    time::Duration length = std::chrono::seconds(120);
    std::function<void(std::string_view line)> story = {};  // What nodes log.
    std::function<void(sim::Planet& planet)> plan = {};     // Adds troubles of its own.
    std::function<void(const node::Running&)> watch = {};   // Called after each event of a node.
};

// Small ones and large ones in turn, for swarms.
constexpr std::size_t cluster_nodes(std::uint64_t seed) {
    constexpr std::size_t kNodes[] = {3, 1, 5, 3, 9};
    return kNodes[seed % 5];
}

// Regions of one node and of three in turn.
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
    std::uint64_t drained = 0;       // Nodes, and removed afterwards.
    std::uint64_t buried = 0;        // Nodes that died with their disk.
    std::uint64_t bits_flipped = 0;  // In the log of one node.
    std::uint64_t spoiled = 0;       // Replicas that had something else than the others.
    std::uint64_t replaced = 0;
    std::uint64_t branches_compared = 0;  // Replicas, with what their home had.
    std::uint64_t ages_judged = 0;
    std::uint64_t levels_judged = 0;      // Answers to those who travel.
    std::uint64_t sooner_than_light = 0;  // Answers between nodes, if both clocks were right.
    std::uint64_t disasters = 0;
    std::uint64_t failovers = 0;
    std::uint64_t lossy_failovers = 0;
    std::uint64_t cuts = 0;
    std::uint64_t writes_read_back = 0;  // Of the ledger.
    std::uint64_t writes_lost = 0;       // Acknowledged ones among those.
    std::uint64_t orphans = 0;
    std::map<std::string, std::uint64_t> applications;  // What was judged of them, by name.
};

struct ClusterReport : sim::RunReport {
    ClusterCounts counts;
    std::vector<std::string> unfinished;  // What is not as the directory wants it at the end.
    bool all_healed = false;              // No machine was left broken for good.
};

ClusterReport run_cluster(const ClusterRun& run);

}  // namespace distkv::scenario
