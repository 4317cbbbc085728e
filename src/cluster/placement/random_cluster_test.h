// Random clusters, and the checks that any planned cluster must pass. The checks share no code with
// the planner.
#pragma once

#include "base/rng.h"
#include "placement/planner.h"

namespace distkv::placement::test {

struct Shape {
    std::uint64_t nodes_min = 1;
    std::uint64_t nodes_max = 20;
    std::uint64_t racks_max = 1;
    bool even_racks = false;  // All of one size.
    bool weights = false;
    std::uint64_t keyspaces_max = 4;
    std::uint64_t partitions_max_log2 = 8;
    std::uint64_t replicas_max = 5;
};

inline Keyspace empty_keyspace(std::uint64_t id, std::uint64_t partitions, std::uint64_t replicas) {
    Keyspace keyspace{.id = {id}, .replicas_wanted = replicas, .partitions = {}};
    for (std::uint64_t i = 0; i < partitions; ++i) {
        keyspace.partitions.push_back({.id = {i}});
    }
    return keyspace;
}

inline Cluster cluster_of(std::uint64_t nodes, std::uint64_t racks = 1) {
    Cluster cluster;
    for (std::uint64_t i = 1; i <= nodes; ++i) {
        cluster.members.push_back(
            {.id = {i}, .rack = racks == 1 ? "" : "rack " + std::to_string(i % racks)});
    }
    return cluster;
}

inline Cluster random_cluster(base::Rng& rng, const Shape& shape) {
    Cluster cluster;
    const std::uint64_t racks = 1 + rng.below(shape.racks_max);
    std::uint64_t nodes = shape.nodes_min + rng.below(shape.nodes_max - shape.nodes_min + 1);
    if (shape.even_racks) {
        nodes = std::max<std::uint64_t>(1, nodes / racks) * racks;
    }
    std::uint64_t id = 0;
    for (std::uint64_t i = 0; i < nodes; ++i) {
        id += 1 + rng.below(3);
        const std::uint64_t rack = shape.even_racks ? i % racks : rng.below(racks);
        cluster.members.push_back(
            {.id = {id},
             .rack = "rack " + std::to_string(rack),
             .weight = static_cast<std::uint32_t>(shape.weights ? 50 + rng.below(400) : 100)});
    }
    const std::uint64_t keyspaces = 1 + rng.below(shape.keyspaces_max);
    for (std::uint64_t i = 0; i < keyspaces; ++i) {
        cluster.keyspaces.push_back(
            empty_keyspace(i + 1, std::uint64_t{1} << rng.below(shape.partitions_max_log2 + 1),
                           1 + rng.below(shape.replicas_max)));
    }
    return cluster;
}

inline std::vector<Move> apply_plan(Cluster& cluster) {
    std::vector<Move> moves = plan(cluster);
    for (const Move& move : moves) {
        apply(move, cluster);
    }
    return moves;
}

inline Cluster planned_cluster(base::Rng& rng, const Shape& shape) {
    Cluster cluster = random_cluster(rng, shape);
    apply_plan(cluster);
    return cluster;
}

inline std::vector<const Member*> serving_members(const Cluster& cluster) {
    std::vector<const Member*> serving;
    for (const Member& member : cluster.members) {
        if (member.state == MemberState::kServing) {
            serving.push_back(&member);
        }
    }
    return serving;
}

inline std::uint64_t replicas_of(const Cluster& cluster, const Keyspace& keyspace) {
    return std::min<std::uint64_t>(keyspace.replicas_wanted, serving_members(cluster).size());
}

inline std::map<NodeId, std::uint64_t> counts_of(const std::vector<Keyspace>& keyspaces) {
    std::map<NodeId, std::uint64_t> counts;
    for (const Keyspace& keyspace : keyspaces) {
        for (const Partition& partition : keyspace.partitions) {
            for (const NodeId node : partition.replicas) {
                ++counts[node];
            }
        }
    }
    return counts;
}

// Returns each node's share of a keyspace by weight alone, in millionths. A share is capped at one
// replica of each partition, and the other nodes divide the rest.
inline std::map<NodeId, std::uint64_t> fair_shares(const Cluster& cluster,
                                                   const Keyspace& keyspace) {
    constexpr std::uint64_t kOne = 1'000'000;
    const std::uint64_t each = keyspace.partitions.size() * kOne;
    std::map<NodeId, std::uint64_t> shares;
    for (bool again = true; again;) {
        again = false;
        std::uint64_t rest =
            each * (replicas_of(cluster, keyspace) -
                    std::min<std::uint64_t>(replicas_of(cluster, keyspace), shares.size()));
        std::uint64_t weights = 0;
        for (const Member* member : serving_members(cluster)) {
            weights += shares.contains(member->id) ? 0 : member->weight;
        }
        std::map<NodeId, std::uint64_t> others;
        for (const Member* member : serving_members(cluster)) {
            if (!shares.contains(member->id)) {
                const std::uint64_t share = rest * member->weight / weights;
                again = again || share > each;
                (share > each ? shares : others)[member->id] = std::min(share, each);
            }
        }
        if (!again) {
            shares.merge(others);
        }
    }
    return shares;
}

// Checks that each partition has the right number of replicas, on distinct and serving nodes.
// Returns what is wrong, or an empty text.
inline std::string faults(const Cluster& cluster) {
    std::set<NodeId> serving;
    for (const Member* member : serving_members(cluster)) {
        serving.insert(member->id);
    }
    for (const Keyspace& keyspace : cluster.keyspaces) {
        for (const Partition& partition : keyspace.partitions) {
            const std::set<NodeId> nodes(partition.replicas.begin(), partition.replicas.end());
            const std::string name = to_string(PartitionName{keyspace.id, partition.id});
            if (nodes.size() != partition.replicas.size()) {
                return name + " has two replicas on one node";
            }
            if (nodes.size() != replicas_of(cluster, keyspace)) {
                return name + " has " + std::to_string(nodes.size()) + " replicas";
            }
            if (!std::ranges::includes(serving, nodes)) {
                return name + " is on a node that is not serving";
            }
        }
    }
    return "";
}

// Counts the pairs of replicas that share a rack, over all partitions.
inline std::uint64_t pairs_in_one_rack(const Cluster& cluster, const Keyspace& keyspace) {
    std::map<NodeId, std::string> rack_of;
    for (const Member& member : cluster.members) {
        rack_of[member.id] = member.rack;
    }
    std::uint64_t pairs = 0;
    for (const Partition& partition : keyspace.partitions) {
        std::map<std::string, std::uint64_t> racks;
        for (const NodeId node : partition.replicas) {
            pairs += racks[rack_of[node]]++;
        }
    }
    return pairs;
}

// Returns the same cluster with its lists in another order.
inline Cluster shuffled(Cluster cluster, base::Rng& rng) {
    const auto shuffle = [&](auto& list) {
        for (std::size_t i = list.size(); i > 1; --i) {
            std::swap(list[i - 1], list[rng.below(i)]);
        }
    };
    shuffle(cluster.members);
    shuffle(cluster.keyspaces);
    for (Keyspace& keyspace : cluster.keyspaces) {
        shuffle(keyspace.partitions);
        for (Partition& partition : keyspace.partitions) {
            shuffle(partition.replicas);
        }
    }
    return cluster;
}

}  // namespace distkv::placement::test
