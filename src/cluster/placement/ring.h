// Consistent hashing: each node has many points on a ring of hashes, in proportion to its weight. A
// partition tries the nodes that follow its own point, one after the other.
//
// The ring only orders the candidates. The caller chooses, since it knows which nodes have room and
// which racks are taken (fill.cc). So hashing gives the same answer everywhere, and neighbours that
// differ between partitions. It is not used for balance, which it does badly.
#pragma once

#include "placement/hash.h"

namespace distkv::placement {

class Ring {
public:
    struct Node {
        NodeId id;
        std::uint32_t weight = 0;
    };

    // A node's points depend only on that node, so no other points move when one joins or leaves.
    explicit Ring(const std::vector<Node>& nodes);

    // Calls `visit(index of the node)` for each node once, in the order of the ring from `from` on,
    // until it returns true.
    template <class Visit>
    void walk(std::uint64_t from, Visit visit) const {
        std::vector<bool> visited(nodes_);
        std::size_t left = nodes_;
        auto at = std::ranges::lower_bound(points_, from, {}, &Point::hash);
        while (left > 0) {
            if (at == points_.end()) {
                at = points_.begin();
            }
            const std::size_t node = (at++)->node;
            if (visited[node]) {
                continue;
            }
            visited[node] = true;
            --left;
            if (visit(node)) {
                return;
            }
        }
    }

private:
    struct Point {
        std::uint64_t hash = 0;
        std::uint32_t node = 0;
    };

    std::size_t nodes_;
    std::vector<Point> points_;  // By hash, then by id of the node.
};

}  // namespace distkv::placement
