// The planner's working copy: the serving nodes and, for each partition, the nodes that hold it
// now, held it at the start, or must lose it. Everything is numbered in the order of ids, so that
// the result does not depend on the order of the input.
#pragma once

#include "base/prelude.h"
#include "placement/cluster.h"
#include "placement/share.h"

namespace distkv::placement {

using NodeIndex = std::uint32_t;
using RowIndex = std::uint32_t;

// Each node's count of something, and its share. A node is balanced if its count is its share,
// rounded up or down.
struct Tally {
    std::vector<Share> share;
    std::vector<std::uint32_t> low;
    std::vector<std::uint32_t> high;
    std::vector<std::uint32_t> count;

    void set_shares(std::vector<Share> shares);

    [[nodiscard]] bool too_low(NodeIndex n) const { return count[n] < low[n]; }
    [[nodiscard]] bool too_high(NodeIndex n) const { return count[n] > high[n]; }
    [[nodiscard]] bool may_gain(NodeIndex n) const { return count[n] < high[n]; }
    [[nodiscard]] bool may_lose(NodeIndex n) const { return count[n] > low[n]; }
    // Returns by how much the node's count exceeds its share.
    [[nodiscard]] Share ahead(NodeIndex n) const { return kReplica * count[n] - share[n]; }
};

// A partition. Its lists have as many entries as it has replicas, so looking through them is cheap.
struct Row {
    PartitionName name;
    std::uint32_t space = 0;
    std::uint64_t hash = 0;
    std::vector<NodeIndex> holders;  // The serving nodes that hold it now.
    std::vector<NodeIndex> start;    // The serving nodes that held it at the start.
    std::vector<NodeIndex> leaving;  // Nodes that cannot take a replica of it yet.
    std::vector<NodeId> gone;        // Holders that no longer exist.
    std::vector<NodeId> draining;    // Holders that are draining.

    [[nodiscard]] bool held_by(NodeIndex n) const;
    [[nodiscard]] bool held_at_start_by(NodeIndex n) const;
    [[nodiscard]] bool leaves(NodeIndex n) const;
};

// A keyspace.
struct Space {
    std::uint32_t replicas = 0;  // Per partition; at most the number of serving nodes.
    RowIndex first = 0;
    RowIndex end = 0;
    Tally tally;
    std::vector<std::uint32_t> rack_low;    // By rack: the fewest replicas of one partition.
    std::vector<std::uint32_t> rack_high;   // By rack: the most.
    std::vector<std::vector<RowIndex>> on;  // By node: its rows, in no particular order.
};

struct BoardNode {
    NodeId id;
    std::uint32_t rack = 0;
    std::uint32_t weight = 0;
};

class Board {
public:
    explicit Board(const Cluster& cluster);

    [[nodiscard]] const std::vector<BoardNode>& nodes() const { return nodes_; }
    [[nodiscard]] std::size_t racks() const { return racks_; }
    [[nodiscard]] const std::vector<Space>& spaces() const { return spaces_; }
    [[nodiscard]] const std::vector<Row>& rows() const { return rows_; }
    [[nodiscard]] const Tally& total() const { return total_; }
    // Returns how far a node was below its total share at the start.
    [[nodiscard]] Share behind_at_start(NodeIndex n) const { return behind_at_start_[n]; }

    // Whether the node holds a replica that it did not hold at the start. Moving that one away
    // again does not lengthen the plan.
    [[nodiscard]] bool has_gained(NodeIndex n) const { return gained_[n] > 0; }

    void add(RowIndex row, NodeIndex node);
    void drop(RowIndex row, NodeIndex node);
    void move(RowIndex row, NodeIndex from, NodeIndex to);

    [[nodiscard]] std::uint32_t in_rack(const Row& row, std::uint32_t rack) const;
    // The first node may have gone; the other is a member.
    [[nodiscard]] bool share_a_rack(NodeId one, NodeId other) const;
    // Whether a replica may go there, as far as nodes and racks are concerned.
    [[nodiscard]] bool may_move(const Row& row, NodeIndex from, NodeIndex to) const;
    // Whether the replicas of a partition are spread over the racks as they should be.
    [[nodiscard]] bool spread(const Row& row) const;

private:
    void take_members(const Cluster& cluster);
    void take_keyspace(const Keyspace& keyspace);
    void take_partition(const Partition& partition);
    void set_shares();
    [[nodiscard]] std::optional<NodeIndex> index_of(NodeId id) const;

    std::vector<BoardNode> nodes_;
    std::vector<NodeId> draining_;
    std::map<NodeId, std::string> rack_names_;
    std::size_t racks_ = 0;
    std::vector<Space> spaces_;
    std::vector<Row> rows_;
    Tally total_;
    std::vector<Share> behind_at_start_;
    std::vector<std::uint32_t> gained_;
};

// Input lists come in any order, but placement works in the order of ids.

// Returns pointers, so that sorting does not copy lists of replicas.
template <class Thing>
std::vector<const Thing*> by_id(const std::vector<Thing>& things) {
    std::vector<const Thing*> sorted;
    for (const Thing& thing : things) {
        sorted.push_back(&thing);
    }
    std::ranges::sort(sorted, {}, [](const Thing* thing) { return thing->id; });
    const auto twice = std::ranges::adjacent_find(
        sorted, [](const Thing* one, const Thing* other) { return one->id == other->id; });
    CHECK(twice == sorted.end(), "two things of one id");
    return sorted;
}

// ---- The steps of a plan
//
// The steps that balance a board, in this order. Each preserves what the earlier ones achieved, and
// moves nothing needlessly.

// Gives each partition its wanted number of replicas on serving nodes, and removes surplus ones.
// Where there is a choice, the ring decides among the nodes that still lack replicas.
void fill(Board& board);

// Moves replicas between racks where a partition is not spread as it should be.
void spread_over_racks(Board& board);

// Moves replicas from nodes that have more than their share, rounded up, and to nodes that have
// less than theirs, rounded down: first in each keyspace, then over all of them.
void balance(Board& board);

// ---- Leaders
//
// The working copy for planning leaders, as Board is for replicas.

// A partition that has a leader, and a serving node that could lead it.
struct LedRow {
    PartitionName name;
    std::uint32_t space = 0;
    NodeId led_at_start_by;
    std::optional<NodeIndex> leader;  // nullopt: a draining node leads.
    std::vector<NodeIndex> replicas;  // On serving nodes.
    std::int64_t rate = 0;            // Requests a second.
    bool moved_for_load = false;
};

struct LedSpace {
    RowIndex first = 0;
    RowIndex end = 0;
    Tally tally;
};

class LeaderBoard {
public:
    explicit LeaderBoard(const Cluster& cluster);

    [[nodiscard]] std::size_t nodes() const { return nodes_.size(); }
    [[nodiscard]] NodeId id_of(NodeIndex n) const { return nodes_[n].id; }
    [[nodiscard]] const std::vector<LedSpace>& spaces() const { return spaces_; }
    [[nodiscard]] const std::vector<LedRow>& rows() const { return rows_; }
    [[nodiscard]] const Tally& total() const { return total_; }
    // Returns the partitions of a keyspace that a node leads.
    [[nodiscard]] const std::vector<RowIndex>& led_by(NodeIndex n, std::size_t space) const {
        return led_[space][n];
    }

    void lead(RowIndex row, NodeIndex node);
    void lead_for_load(RowIndex row, NodeIndex node);

    // Lets counts differ from shares by this percentage, and by at least one.
    void loosen(std::uint32_t percent);

private:
    void take_keyspace(const Keyspace& keyspace, const std::vector<NodeId>& draining);
    void set_shares();

    std::vector<BoardNode> nodes_;
    std::vector<LedSpace> spaces_;
    std::vector<LedRow> rows_;
    std::vector<std::vector<std::vector<RowIndex>>> led_;  // By keyspace, then by node.
    Tally total_;
};

}  // namespace distkv::placement
