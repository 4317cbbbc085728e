// The input of placement: the members of the cluster, and where the replicas are.
//
// A Cluster is one region. Each region is planned separately, with its members and the number of
// replicas that each keyspace wants in it. Placement never compares nodes of different regions.
//
// The order of the lists does not matter: the same sets give the same plans. The input comes from
// the directory, so malformed input (two members of one id, a weight of 0) fails a CHECK.
#pragma once

#include <compare>

#include "model/origin.h"
#include "model/slot.h"

namespace distkv::placement {

// Higher rates of requests count as this one, so that a sum of rates cannot overflow.
inline constexpr std::uint64_t kRateMax = std::uint64_t{1} << 40U;

using model::PartitionId;

enum class MemberState : std::uint8_t {
    kServing = 0,
    kDraining = 1,  // Still serves its replicas, but must give them up.
    kGone = 2,      // Dead: its replicas count as lost.
};

// An ordinary node's weight. One of 200 is twice as large, and gets twice as much.
inline constexpr std::uint32_t kWeightOrdinary = 100;
inline constexpr std::uint32_t kWeightMax = 10'000;

// The fewest racks of which any one may fail while a majority of replicas remains.
inline constexpr std::uint64_t kRacksEnough = 3;

struct Member {
    NodeId id;
    std::string rack;  // Nodes of one rack fail together. Nodes with an empty name share a rack.
    std::uint32_t weight = kWeightOrdinary;  // 1 to kWeightMax.
    MemberState state = MemberState::kServing;
};

// The load that a partition puts on its nodes.
struct Load {
    std::uint64_t requests_per_s = 0;
};

struct Partition {
    PartitionId id;
    std::vector<NodeId> replicas;  // A node that is not a member counts as gone.
    std::vector<NodeId> leaving;   // Nodes that can take none yet, as with a leaving replica.
    std::optional<NodeId> leader;  // nullopt if not known.
    std::optional<Load> load;      // nullopt if not known.
};

struct Keyspace {
    KeyspaceId id;
    std::uint64_t replicas_wanted = 3;  // At least 1; capped by the number of serving nodes.
    std::vector<Partition> partitions;
};

struct Cluster {
    std::vector<Member> members;
    std::vector<Keyspace> keyspaces;
};

struct PartitionName {
    KeyspaceId keyspace;
    PartitionId partition;

    auto operator<=>(const PartitionName&) const = default;
};

std::string to_string(const PartitionName& name);  // "2/17": partition 17 of keyspace 2

}  // namespace distkv::placement
