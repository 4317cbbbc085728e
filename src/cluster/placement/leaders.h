// Plans which replica of each partition should lead, as transfers from the present leaders.
//
// A leader does most of a partition's work, and moving it moves no data. So leaders are balanced by
// weight, as replicas are (planner.h). Each node leads its share of each keyspace and of the total,
// rounded up or down, as far as it holds replicas to lead.
//
// If request rates are known and high enough to matter, counts may differ by more, and requests are
// evened out instead. An overloaded node hands over its busiest partitions that another node can
// take without overload. A partition that overloads any node stays, and its node's other partitions
// move away. (Only more partitions, or replicas that answer reads, can help it.)
//
// Once all transfers are done, a new plan is empty, so plan again whenever something has changed.
// Partitions without a known leader are left alone: they elect one.
#pragma once

#include "placement/cluster.h"

namespace distkv::placement {

// Transfers are sorted in this order.
enum class WhyLeads : std::uint8_t {
    kDrains = 0,   // The leader's node is draining.
    kLoad = 1,     // The leader's node answers too many requests.
    kBalance = 2,  // The leader's node leads too many partitions.
};

struct Transfer {
    PartitionName partition;
    NodeId from;
    NodeId to;
    WhyLeads why = WhyLeads::kBalance;

    bool operator==(const Transfer&) const = default;
};

std::string to_string(const Transfer& transfer);  // "2/17: node 1 to node 4, load"

std::vector<Transfer> plan_leaders(const Cluster& cluster);

// Updates `cluster` as if the transfer were done.
void apply(const Transfer& transfer, Cluster& cluster);

// ---- Hot partitions
//
// Finds hot partitions: those with many times the requests of the others, and enough to matter.
//
// plan_leaders() moves leaders away from nodes with too many requests. That cannot help a partition
// that overloads any node; this list reports those.

struct HotOptions {
    std::uint64_t times_others = 8;  // Hot means above this multiple of the others' mean rate,
    std::uint64_t rate_min = 1000;   // and at least this many requests a second.
};

struct HotPartition {
    PartitionName partition;
    std::uint64_t requests_per_s = 0;

    bool operator==(const HotPartition&) const = default;
};

// The hottest first.
std::vector<HotPartition> hot_partitions(const Cluster& cluster, const HotOptions& options = {});

}  // namespace distkv::placement
