// The servers of a run and their roles. All of it is fixed before the run begins.
//
//     1 .. run.nodes     the first servers, round-robin over the regions
//     .. servers         spares, which join later in place of the leaver or of the doomed nodes
#pragma once

#include "workloads/cluster_run.h"

namespace distkv::workloads {

std::string http_endpoint_of(NodeId node);

struct Layout {
    Layout(const ClusterRun& run, base::Rng& rng);

    // Returns the node itself, or the one whose place a spare takes.
    [[nodiscard]] NodeId stands_like(NodeId node) const;

    std::size_t first_servers;
    std::size_t servers;
    std::size_t replicas;          // Of each group.
    NodeId leaver;                 // Is drained or dies, in a run without disasters; 0: none.
    std::vector<NodeId> doomed;    // Nodes of one region that lose their disks; often none.
    bool replaces_doomed = false;  // Each of them has a spare.
    std::map<NodeId, std::string> regions;
    std::vector<std::string> endpoints;  // For RESP. Neighbours are in different regions.

    // Nodes whose clocks stay correct. They are a majority at all times, even while the cluster
    // grows and after it has shrunk. None if a single node has no peer to compare with.
    std::set<NodeId> good_clocks;
};

}  // namespace distkv::workloads
