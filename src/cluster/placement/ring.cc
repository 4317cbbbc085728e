#include "placement/ring.h"

#include "placement/cluster.h"

namespace distkv::placement {
namespace {

// With 64 points each, a node's arc is within a sixth of what it should be, most of the time. More
// would be of little use: the ring is not responsible for balance.
constexpr std::uint64_t kPointsOrdinary = 64;
constexpr std::uint64_t kPointsMax = 1024;

std::uint64_t points_of(std::uint32_t weight) {
    return std::clamp<std::uint64_t>(weight * kPointsOrdinary / kWeightOrdinary, 1, kPointsMax);
}

}  // namespace

Ring::Ring(const std::vector<Node>& nodes) : nodes_(nodes.size()) {
    for (std::uint32_t i = 0; i < nodes.size(); ++i) {
        for (std::uint64_t point = 0; point < points_of(nodes[i].weight); ++point) {
            points_.push_back({.hash = point_hash(nodes[i].id.value, point), .node = i});
        }
    }
    std::ranges::sort(points_, {}, [&](const Point& point) {
        return std::tuple(point.hash, nodes[point.node].id);
    });
}

}  // namespace distkv::placement
