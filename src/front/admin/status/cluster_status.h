// The cluster as one of its nodes sees it, and the first thing that an operator should know.
#pragma once

#include "admin/api/cluster.h"
#include "control/probes/probes.h"
#include "directory/overview.h"
#include "directory/state.h"

namespace distkv::admin {

struct NodeStatus {
    std::set<NodeId> hears;                // The nodes that it last said it hears.
    Duration hears_for{};                  // How long it has been saying so.
    std::optional<Duration> heard_ago;     // By ClusterStatus::here; nullopt: never, or itself.
    std::optional<control::DiskUse> disk;  // nullopt if it has not said.
    bool clock_is_off = false;
    bool disk_hangs = false;
    bool disk_is_full = false;  // It refuses even the directory's entries.
    bool lacks_clock_bound = false;
    bool home_waits = false;  // A home that it leads has had no permission for seconds.
    control::Conditions alarms = {};
    control::StampsAhead ahead = {};
    std::set<NodeId> misses = {};     // In a large cluster: it probes them, and hears nothing.
    bool is_heard_by_voters = false;  // It is not probed from here, and the voters hear it.
};

struct ClusterStatus {
    const directory::State& directory;
    NodeId here;                            // The observing node.
    std::map<NodeId, NodeStatus> nodes;     // All members; only those that are up have `hears`.
    std::size_t leaderless = 0;             // Partitions whose home has no known leader.
    std::size_t leaderless_branches = 0;    // Branches that follow a home and have none.
    raft::Membership directory_group = {};  // Says who really votes.
    Hlc now = {};
    bool is_large = false;                  // Not all nodes probe each other.
    std::set<GroupId> without_leader = {};  // The groups that both counts above stand for.

    // Whether any node hears it.
    [[nodiscard]] bool is_up(NodeId node) const;
};

ClusterStatus gather_status(const directory::State& directory, const control::Probes& probes);

struct Verdict {
    bool healthy = true;
    std::string text;  // A sentence or two: what is wrong, and what to do.
};
Verdict verdict_on(const ClusterStatus& status);

// False if some keys cannot be written. The verdict is then not healthy.
bool takes_all_writes(const ClusterStatus& status);

// Names the stamps that a wrong clock has left ahead of the time, and the cure; empty if none are.
std::string stamps_ahead(const ClusterStatus& status);

// Names the keyspaces that change their mode, or split; empty if there are none.
std::string changes_of_keyspaces(const directory::State& state);

// Names the nodes that are up and cannot do commit-wait, and the remedy; empty if there are none.
std::string missing_clock_bounds(const ClusterStatus& status);

// Return sentences: what healing does about silent nodes, and where one rack may stop partitions.
std::vector<std::string> notes_on_healing(const ClusterStatus& status);
std::vector<std::string> notes_on_racks(const directory::State& state);

// Says why a draining node cannot give its replicas away, and what would help; empty if it can.
std::string why_it_stays(const ClusterStatus& status, NodeId node);

// What `cluster status` says when the silent nodes are, or were, the home of a keyspace. Pure.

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

// The answers about the cluster, as this node sees it.

ClusterInfo cluster_info(const directory::State& directory, const control::Probes& probes);

// Both lists are empty if the cluster is balanced.
RebalancePlan rebalance_plan(const directory::State& directory, const control::Probes& probes);

}  // namespace distkv::admin
