// Consistent hashing: each node has many points on a ring of hashes, in proportion to its weight. A
// partition tries the nodes that follow its own point, one after the other.
//
// The ring only orders the candidates. The caller chooses, since it knows which nodes have room and
// which racks are taken (fill.cc). So hashing gives the same answer everywhere, and neighbours that
// differ between partitions. It is not used for balance, which it does badly.
#pragma once

#include "base/prelude.h"

namespace distkv::placement {

// The hash that breaks all ties in placement. It must never change: a release that computed it
// differently would want replicas elsewhere. ring_test.cc holds golden values.

// The finalizer of splitmix64: a bijection, each bit of the input moves each bit of the output.
[[nodiscard]] constexpr std::uint64_t mix(std::uint64_t x) {
    x += 0x9e3779b97f4a7c15U;
    x = (x ^ (x >> 30U)) * 0xbf58476d1ce4e5b9U;
    x = (x ^ (x >> 27U)) * 0x94d049bb133111ebU;
    return x ^ (x >> 31U);
}

// Hashes two numbers; their order matters.
[[nodiscard]] constexpr std::uint64_t mix(std::uint64_t first, std::uint64_t second) {
    return mix(mix(first) ^ second);
}

// The hashes of nodes and of partitions must be unrelated, though both come from small numbers.
// Otherwise node 1 would be the first choice of each partition of keyspace 1.
[[nodiscard]] constexpr std::uint64_t point_hash(std::uint64_t node, std::uint64_t point) {
    return mix(mix(0x706f696e74U, node), point);
}
[[nodiscard]] constexpr std::uint64_t partition_hash(std::uint64_t keyspace,
                                                     std::uint64_t partition) {
    return mix(mix(0x736c6f7473U, keyspace), partition);
}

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
