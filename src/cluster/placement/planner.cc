#include "placement/planner.h"

#include "placement/board.h"

namespace distkv::placement {
namespace {

struct Urgent {
    Move move;
    std::size_t living = 0;  // The living replicas of its partition before the plan.
    std::size_t place = 0;   // Its position before sorting by urgency.
};

// A replica that leaves a partition, and why.
struct Leaving {
    NodeId node;
    Why why = Why::kBalance;
};

// Whether the node started with less than half its share, so that moves to it count as kJoined.
bool is_new(const Board& board, NodeIndex node) {
    return board.behind_at_start(node) * 2 > board.total().share[node];
}

Why why_between_serving(const Board& board, const Row& row, NodeIndex to) {
    Row before = row;
    before.holders = row.start;
    if (before.holders.size() >= board.spaces()[row.space].replicas && !board.spread(before)) {
        return Why::kRack;
    }
    return is_new(board, to) ? Why::kJoined : Why::kBalance;
}

std::vector<Leaving> leaving_of(const Board& board, const Row& row) {
    std::vector<Leaving> leaving;
    for (const NodeId node : row.gone) {
        leaving.push_back({.node = node, .why = Why::kGone});
    }
    for (const NodeId node : row.draining) {
        leaving.push_back({.node = node, .why = Why::kDrains});
    }
    for (const NodeIndex node : row.start) {
        if (!row.held_by(node)) {
            leaving.push_back({.node = board.nodes()[node].id});
        }
    }
    return leaving;
}

// The last ones of `coming` replace the first ones of `leaving`, in order. Gives each of those a
// successor in its own rack, if there is one.
void pair_by_rack(const Board& board, std::vector<NodeIndex>& coming,
                  const std::vector<Leaving>& leaving) {
    const std::size_t only_come = coming.size() - std::min(coming.size(), leaving.size());
    const auto suits = [&](std::size_t comes, std::size_t place) {
        return place >= only_come &&
               board.share_a_rack(leaving[place - only_come].node, board.nodes()[coming[comes]].id);
    };
    for (std::size_t place = only_come; place < coming.size(); ++place) {
        for (std::size_t other = 0; other < coming.size() && !suits(place, place); ++other) {
            if (suits(other, place) && !suits(other, other)) {
                std::swap(coming[place], coming[other]);
            }
        }
    }
}

// Orders a partition's moves: additions, then replacements, then removals. So it never has fewer
// replicas than necessary.
void add_moves(const Board& board, const Row& row, std::vector<Urgent>& moves) {
    std::vector<NodeIndex> coming;
    for (const NodeIndex node : row.holders) {
        if (!row.held_at_start_by(node)) {
            coming.push_back(node);
        }
    }
    std::ranges::sort(coming);
    const std::vector<Leaving> leaving = leaving_of(board, row);
    pair_by_rack(board, coming, leaving);
    const std::size_t living = row.start.size() + row.draining.size();
    const std::size_t only_come = coming.size() - std::min(coming.size(), leaving.size());
    for (std::size_t i = 0; i < std::max(coming.size(), leaving.size()); ++i) {
        Urgent urgent{.move = {.partition = row.name, .why = Why::kTooFew}, .living = living};
        if (i < coming.size()) {
            urgent.move.to = board.nodes()[coming[i]].id;
        }
        if (i >= only_come) {
            const Leaving& goes = leaving[i - only_come];
            urgent.move.from = goes.node;
            urgent.move.why = goes.why;
            if (goes.why == Why::kBalance) {
                urgent.move.why =
                    i < coming.size() ? why_between_serving(board, row, coming[i]) : Why::kTooMany;
            }
        }
        moves.push_back(urgent);
    }
}

std::vector<Move> moves_of(const Board& board) {
    std::vector<Urgent> urgent;
    for (const Row& row : board.rows()) {
        add_moves(board, row, urgent);
    }
    for (std::size_t i = 0; i < urgent.size(); ++i) {
        urgent[i].place = i;
    }
    std::ranges::sort(urgent, {}, [](const Urgent& each) {
        const bool lacks = each.move.why == Why::kTooFew || each.move.why == Why::kGone;
        return std::tuple(!lacks, lacks ? each.living : 0, lacks ? Why::kTooFew : each.move.why,
                          each.place);
    });
    std::vector<Move> moves;
    for (const Urgent& each : urgent) {
        moves.push_back(each.move);
    }
    return moves;
}

Partition& find(Cluster& cluster, const PartitionName& name) {
    const auto keyspace = std::ranges::find(cluster.keyspaces, name.keyspace, &Keyspace::id);
    CHECK(keyspace != cluster.keyspaces.end());
    std::vector<Partition>& partitions = keyspace->partitions;
    const std::uint64_t usual = name.partition.value;
    if (usual < partitions.size() && partitions[usual].id == name.partition) {
        return partitions[usual];  // Most lists are in order.
    }
    const auto partition = std::ranges::find(partitions, name.partition, &Partition::id);
    CHECK(partition != partitions.end());
    return *partition;
}

}  // namespace

std::string to_string(const PartitionName& name) {
    return fmt::format("{}/{}", base::to_string(name.keyspace), base::to_string(name.partition));
}

std::string reason_of(const Move& move) {
    const auto node = [](const std::optional<NodeId>& id) {
        return "node " + (id ? base::to_string(*id) : "?");
    };
    switch (move.why) {
        case Why::kTooFew:
            return "too few replicas";
        case Why::kGone:
            return node(move.from) + " is gone";
        case Why::kRack:
            return "rack";
        case Why::kDrains:
            return node(move.from) + " drains";
        case Why::kJoined:
            return node(move.to) + " joined";
        case Why::kBalance:
            return "balance";
        case Why::kTooMany:
            return "too many replicas";
    }
    return "?";
}

std::string to_string(const Move& move) {
    std::string text = to_string(move.partition) + ":";
    if (move.from) {
        text += " node " + base::to_string(*move.from);
    }
    text += move.to ? " to node " + base::to_string(*move.to) : " goes";
    return text + ", " + reason_of(move);
}

std::vector<Move> plan(const Cluster& cluster) {
    Board board(cluster);
    if (board.nodes().empty()) {
        return {};
    }
    fill(board);
    spread_over_racks(board);
    balance(board);
    return moves_of(board);
}

Keyspace placed(const Cluster& cluster, Keyspace keyspace) {
    Cluster with = cluster;
    with.keyspaces.push_back(std::move(keyspace));
    const KeyspaceId id = with.keyspaces.back().id;
    for (const Move& move : plan(with)) {
        if (move.partition.keyspace == id) {
            apply(move, with);
        }
    }
    return with.keyspaces.back();
}

void apply(const Move& move, Cluster& cluster) {
    std::vector<NodeId>& replicas = find(cluster, move.partition).replicas;
    if (move.to) {
        CHECK(std::ranges::find(replicas, *move.to) == replicas.end());
        replicas.push_back(*move.to);
    }
    if (move.from) {
        CHECK(std::ranges::find(replicas, *move.from) != replicas.end());
        std::erase(replicas, *move.from);
    }
}

}  // namespace distkv::placement
