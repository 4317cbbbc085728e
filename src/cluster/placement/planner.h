// Plans where replicas should be, as a list of moves from where they are.
//
// A plan starts from the present placement, not just from the list of members, which keeps it
// small. Its goals, by priority:
//   1. Each partition has as many replicas as wanted, or as there are serving nodes, on different
//      nodes; none is on a node that drains or is gone.
//   2. No rack holds more replicas of a partition than it must. With too few racks, this yields
//      to a bound on what one node gets (share.h).
//   3. Each node has its share, rounded up or down, of each keyspace and of all together. (Where
//      racks and nodes leave no way to that, as near as single moves come.)
//
// A plan moves nothing that need not move. A joining node gets its share from nodes that have too
// much, a leaving node loses its replicas, and no other replica moves. (With uneven racks, weights
// and many keyspaces a few others do: decision 12 says how many, and why.) Once all moves are made,
// plan() of the result is empty.
//
// A node that still has a leaving replica of a partition gets a new one only if no other node is
// left. Such a move must wait until the old replica has gone.
//
// How to use it: plan again whenever something has changed (a member, a keyspace), make the
// first few moves, forget the rest. The moves of one partition must be made in their order; those
// of different partitions are independent. Each adds before it removes, so there are never fewer
// replicas than there were, or than wanted. A replica is replaced within its rack if the plan has
// a new one there, so a partition whose racks were apart keeps them apart between two moves.
#pragma once

#include "placement/cluster.h"

namespace distkv::placement {

// Moves are sorted in this order.
enum class Why : std::uint8_t {
    kTooFew = 0,  // Only adds a replica.
    kGone = 1,    // Replaces a replica whose data is lost.
    kRack = 2,    // Several replicas share a rack, and would fail together.
    kDrains = 3,
    kJoined = 4,  // The receiving node is new, and has little yet.
    kBalance = 5,
    kTooMany = 6,  // Only removes a replica.
};

struct Move {
    PartitionName partition;
    std::optional<NodeId> from;  // The node that loses its replica, once the new one is there.
    std::optional<NodeId> to;    // The node that gets a replica.
    Why why = Why::kBalance;

    bool operator==(const Move&) const = default;
};

std::string reason_of(const Move& move);  // "node 4 joined"
std::string to_string(const Move& move);  // "2/17: node 1 to node 4, node 4 joined"

// Returns the most urgent moves first: those of partitions with the fewest living replicas.
std::vector<Move> plan(const Cluster& cluster);

// Places the replicas of a new keyspace, whose partitions have none yet. Existing replicas stay.
Keyspace placed(const Cluster& cluster, Keyspace keyspace);

// Updates `cluster` as if the move were done.
void apply(const Move& move, Cluster& cluster);

}  // namespace distkv::placement
