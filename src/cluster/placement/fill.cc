#include "placement/board.h"
#include "placement/ring.h"

namespace distkv::placement {
namespace {

Ring ring_of(const Board& board) {
    std::vector<Ring::Node> nodes;
    for (const BoardNode& node : board.nodes()) {
        nodes.push_back({.id = node.id, .weight = node.weight});
    }
    return Ring(nodes);
}

// Whether a replica there leaves enough of the `missing` ones for the racks that need one.
bool rack_allows(const Board& board, const Row& row, NodeIndex node, std::uint32_t missing) {
    const Space& space = board.spaces()[row.space];
    const std::uint32_t own = board.nodes()[node].rack;
    const std::uint32_t there = board.in_rack(row, own);
    if (there >= space.rack_high[own]) {
        return false;
    }
    if (there < space.rack_low[own]) {
        return true;
    }
    std::uint32_t needed = 0;
    for (std::uint32_t rack = 0; rack < board.racks(); ++rack) {
        const std::uint32_t count = board.in_rack(row, rack);
        needed += space.rack_low[rack] > count ? space.rack_low[rack] - count : 0U;
    }
    return needed < missing;
}

// Ranks a node as a place for the replica. 0 is best: the node lacks replicas of this keyspace.
int reluctance(const Board& board, const Row& row, NodeIndex node, std::uint32_t missing) {
    if (row.leaves(node)) {
        return 7;
    }
    const Tally& tally = board.spaces()[row.space].tally;
    const bool has_room = tally.may_gain(node);
    if (!rack_allows(board, row, node, missing)) {
        return has_room ? 5 : 6;
    }
    if (!has_room) {
        return 4;
    }
    if (tally.too_low(node)) {
        return 0;
    }
    if (board.total().too_low(node)) {
        return 1;
    }
    return board.total().may_gain(node) ? 2 : 3;
}

NodeIndex pick(const Board& board, const Ring& ring, const Row& row, std::uint32_t missing) {
    std::optional<NodeIndex> best;
    int best_reluctance = 0;
    ring.walk(row.hash, [&](std::size_t at) {
        const auto node = static_cast<NodeIndex>(at);
        if (row.held_by(node)) {
            return false;
        }
        const int here = reluctance(board, row, node, missing);
        if (!best || here < best_reluctance) {
            best = node;
            best_reluctance = here;
        }
        return best_reluctance == 0;
    });
    CHECK(best.has_value(), "no more replicas than nodes");
    return *best;
}

// Picks the replica to drop: in the most overfull rack, on the node furthest above its share.
NodeIndex superfluous(const Board& board, const Row& row) {
    const Space& space = board.spaces()[row.space];
    return *std::ranges::max_element(row.holders, {}, [&](NodeIndex n) {
        const std::uint32_t rack = board.nodes()[n].rack;
        const auto beyond = static_cast<std::int64_t>(board.in_rack(row, rack)) -
                            static_cast<std::int64_t>(space.rack_high[rack]);
        return std::tuple(beyond, space.tally.ahead(n), board.total().ahead(n), n);
    });
}

// Picks a node in a rack with room for the replica. Racks that need one come first.
std::optional<NodeIndex> taker(const Board& board, const Row& row) {
    const Space& space = board.spaces()[row.space];
    std::optional<NodeIndex> best;
    const auto order = [&](NodeIndex n) {
        const std::uint32_t rack = board.nodes()[n].rack;
        const bool must = board.in_rack(row, rack) < space.rack_low[rack];
        return std::tuple(row.leaves(n), !must, !space.tally.too_low(n), !space.tally.may_gain(n),
                          -board.behind_at_start(n), mix(row.hash, board.nodes()[n].id.value));
    };
    for (NodeIndex n = 0; n < board.nodes().size(); ++n) {
        const std::uint32_t rack = board.nodes()[n].rack;
        if (!row.held_by(n) && board.in_rack(row, rack) < space.rack_high[rack] &&
            (!best || order(n) < order(*best))) {
            best = n;
        }
    }
    return best;
}

// Picks the replica to move: from a rack that has too many, else from one that can spare it.
std::optional<NodeIndex> giver(const Board& board, const Row& row) {
    const Space& space = board.spaces()[row.space];
    std::optional<NodeIndex> best;
    const auto order = [&](NodeIndex n) {
        const std::uint32_t rack = board.nodes()[n].rack;
        const bool too_many = board.in_rack(row, rack) > space.rack_high[rack];
        return std::tuple(!too_many, row.held_at_start_by(n), -space.tally.ahead(n), n);
    };
    for (const NodeIndex n : row.holders) {
        const std::uint32_t rack = board.nodes()[n].rack;
        if (board.in_rack(row, rack) > space.rack_low[rack] && (!best || order(n) < order(*best))) {
            best = n;
        }
    }
    return best;
}

}  // namespace

void fill(Board& board) {
    const Ring ring = ring_of(board);
    for (RowIndex at = 0; at < board.rows().size(); ++at) {
        const Row& row = board.rows()[at];
        const std::size_t wanted = board.spaces()[row.space].replicas;
        while (row.holders.size() > wanted) {
            board.drop(at, superfluous(board, row));
        }
        while (row.holders.size() < wanted) {
            const auto missing = static_cast<std::uint32_t>(wanted - row.holders.size());
            board.add(at, pick(board, ring, row, missing));
        }
    }
}

void spread_over_racks(Board& board) {
    for (RowIndex at = 0; at < board.rows().size(); ++at) {
        const Row& row = board.rows()[at];
        // Each move brings one replica nearer to where it should be.
        for (std::size_t moves = 0; moves < row.holders.size() && !board.spread(row); ++moves) {
            const std::optional<NodeIndex> from = giver(board, row);
            const std::optional<NodeIndex> to = taker(board, row);
            CHECK(from && to, "shares are such that racks can be kept apart");
            board.move(at, *from, *to);
        }
    }
}

}  // namespace distkv::placement
