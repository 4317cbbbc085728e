// `distkv cluster ...`: asks any node of a running cluster over HTTP, and waits for slow changes.
#pragma once

#include <cstdint>
#include <string>

#include "cli/output.h"

namespace distkv::cli {

struct ClusterQuestion {
    std::string at = "localhost:8009";
    bool json = false;
    std::uint64_t node = 0;
    bool dead = false;
    std::string keyspace = "default";
    std::uint64_t partition = 0;
    std::uint64_t from = 0;
    std::uint64_t to = 0;
    bool dry_run = false;
    std::string confirm;
};

Exit run_cluster_status(const ClusterQuestion& question, const Output& output);
Exit run_cluster_add(const ClusterQuestion& question, const Output& output);
Exit run_cluster_drain(const ClusterQuestion& question, const Output& output);
Exit run_cluster_undrain(const ClusterQuestion& question, const Output& output);
Exit run_cluster_remove(const ClusterQuestion& question, const Output& output);
Exit run_cluster_move(const ClusterQuestion& question, const Output& output);
Exit run_cluster_rebalance(const ClusterQuestion& question, const Output& output);
Exit run_cluster_recover(const ClusterQuestion& question, const Output& output);

}  // namespace distkv::cli
