#include "workloads/layout.h"

namespace distkv::workloads {

std::string http_endpoint_of(NodeId node) {
    return fmt::format("node-{}:8009", node);
}

Layout::Layout(const ClusterRun& run, base::Rng& rng)
    : first_servers(run.nodes), servers(run.nodes) {
    CHECK(run.branches || !run.disasters);
    CHECK(!run.branches || (run.regions.size() > 1 && run.nodes % run.regions.size() == 0));
    const std::size_t region_count = run.branches ? run.regions.size() : 1;
    const std::size_t per_region = run.nodes / region_count;
    replicas = std::min<std::size_t>(per_region, 3);
    if (run.nodes >= 3 && !run.disasters) {
        leaver = {1 + rng.below(run.nodes)};
        ++servers;
    }
    // Of five seeds, one replaces the disks of a region and another leaves the region dead.
    std::size_t losses = 0;
    if (may_lose_regions(run) && run.seed % 5 == 0) {
        // In a region of three, one node may keep its disk. It is no majority.
        losses = per_region == 3 && run.seed / 10 % 2 == 0 ? 2 : per_region;
        replaces_doomed = true;
        servers += losses;
    } else if (may_lose_regions(run) && run.seed % 5 == 4 && per_region > 1) {
        losses = replicas;
    }
    for (std::size_t i = 0; i < losses; ++i) {
        doomed.push_back({1 + run.seed / 5 % region_count + i * region_count});
    }
    for (NodeId node{1}; node.value <= servers; ++node.value) {
        regions[node] =
            run.branches ? run.regions[(stands_like(node).value - 1) % region_count] : "here";
        endpoints.push_back(fmt::format("node-{}:6379", node));
        if (run.nodes > 1 && (node.value % 2 == 0 || node.value == 1 || node.value > run.nodes)) {
            good_clocks.insert(node);
        }
    }
}

NodeId Layout::stands_like(NodeId node) const {
    if (node.value <= first_servers) {
        return node;
    }
    return replaces_doomed ? doomed.at(node.value - first_servers - 1) : leaver;
}

}  // namespace distkv::workloads
