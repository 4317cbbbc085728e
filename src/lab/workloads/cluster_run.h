// The options of one simulated run of whole nodes.
#pragma once

#include "node/assembly.h"
#include "sim/planet.h"

namespace distkv::workloads {

struct ClusterRun {
    std::uint64_t seed = 1;
    std::size_t nodes = 3;  // If there are at least three, one more joins later.
    bool calm = false;
    std::vector<std::string_view> regions = {};  // Where machines stand, clients too.
    // Each of `regions` is a region of the cluster too, and all have equally many nodes. The
    // default keyspace has its home in the first and branches in the others. Some branches are
    // added later.
    bool branches = false;
    // Whole regions die and are cut off. Nodes are replaced only in every fifth seed, in which a
    // region loses its disks. Requires `branches`.
    bool disasters = false;
    bool random_disasters = true;  // false: only `plan` makes a home fail or move.
    std::uint64_t database = 0;    // The clients' database. A first write creates it, if not 0.
    // All nodes start with an older program and are upgraded one by one. One node is upgraded early
    // and then rolled back for a while.
    bool upgrades = false;
    // More clients use all types, scripts, blocking commands, channels and tracking. They change
    // the whole course of a seed.
    bool applications = false;
    // More clients run transactions across partitions, and faults strike between their steps.
    bool transactions = false;
    // More clients write to an active keyspace in all regions. Requires `branches`.
    bool active = false;
    // The default keyspace changes between the modes primary and global. Requires `disasters`.
    bool global = false;
    // Tags and the sun move the homes of the default keyspace. Another keyspace is pinned, gets
    // children, or changes between all modes. Requires `disasters`.
    bool places = false;
    bool feeds = false;          // The default keyspace has a journal, and more clients follow it.
    bool event_streams = false;  // More clients race to append events, and fold them.
    bool lifetimes = false;      // More clients let the fields of hashes expire.
    // The default keyspace begins with few partitions. An operator raises the numbers of
    // partitions.
    bool splits = false;
    // The seed has drawn the features above. Nodes start with wrong clocks, and the run ends with a
    // backup, a restore and a comparison.
    bool is_mixed = false;
    // More clients play an application of examples/: one of kExamples.
    std::string example = {};
    std::size_t reactors = 1;  // Each server has from one to that many.
    Duration length = std::chrono::seconds(120);
    std::function<void(std::string_view line)> story = {};  // Receives the nodes' log lines.
    std::function<void(sim::Planet& planet)> plan = {};     // Schedules additional faults.
    std::function<void(const node::Running&)> watch = {};   // Called after each event of a node.
};

inline constexpr std::string_view kExamples[] = {"auction", "inventory", "ledger", "chat", "all"};

inline bool plays(const ClusterRun& run, std::string_view example) {
    return run.example == example || run.example == "all";
}

inline bool is_large(const ClusterRun& run) {
    return run.nodes > directory::kSmallClusterMax;
}

inline bool has_commits(const ClusterRun& run) {
    return run.transactions || plays(run, "ledger");
}

// A region that dies for good takes its last writes to an active keyspace along, and the checkers
// of `active` allow no loss. clients/wanderers.cc covers that case.
inline bool may_lose_regions(const ClusterRun& run) {
    return run.disasters && run.random_disasters && !run.active;
}

// Few failovers and commits finish in bad weather. So every third run has no faults but its
// disasters and ambushes.
inline bool is_calm_run(const ClusterRun& run) {
    return run.calm || ((run.disasters || has_commits(run)) && run.seed % 3 == 0);
}

}  // namespace distkv::workloads
