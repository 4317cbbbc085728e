#include "placement/hot.h"

#include <tuple>

namespace distkv::placement {

std::vector<HotPartition> hot_partitions(const Cluster& cluster, const HotOptions& options) {
    std::vector<HotPartition> hot;
    std::uint64_t all = 0;
    for (const Keyspace& keyspace : cluster.keyspaces) {
        for (const Partition& partition : keyspace.partitions) {
            if (partition.load) {
                const std::uint64_t rate = std::min(partition.load->requests_per_s, kRateMax);
                all += rate;
                hot.push_back({.partition = {.keyspace = keyspace.id, .partition = partition.id},
                               .requests_per_s = rate});
            }
        }
    }
    if (hot.size() < 2) {
        return {};  // A partition can only be hot in comparison with others.
    }
    std::erase_if(hot, [&, others = hot.size() - 1](const HotPartition& each) {
        const std::uint64_t mean_of_others = (all - each.requests_per_s) / others;
        return each.requests_per_s < options.rate_min ||
               each.requests_per_s <= options.times_others * mean_of_others;
    });
    std::ranges::sort(hot, [](const HotPartition& one, const HotPartition& other) {
        return std::tuple(other.requests_per_s, one.partition) <
               std::tuple(one.requests_per_s, other.partition);
    });
    return hot;
}

}  // namespace distkv::placement
