// How many replicas of a keyspace each node should have: its share, in fractions of a replica.
//
// A share is proportional to the weight, with three limits:
//   - a node holds one replica of a partition at most;
//   - racks: of each partition, a rack holds as few replicas as can be, so a rack with many nodes
//     gets less than its weight, and the others get more;
//   - with too few racks, no node gets more than (1 + epsilon) times what its weight alone would
//     give it. Two racks cannot keep a majority of three, so they are not worth any load.
//
// A placement with these shares, rounded up or down, always exists, and spreads each partition over
// the racks as evenly as the shares do. The shares themselves are such a placement in fractions,
// and where a fractional flow exists, an integral one does too.
#pragma once

#include "base/prelude.h"

namespace distkv::placement {

// In units of 2^-24 replicas; signed, since differences are what matters.
using Share = std::int64_t;
inline constexpr Share kReplica = Share{1} << 24U;
// Shares this close to each other count as equal. Rounding errors here are far smaller.
inline constexpr Share kShareError = Share{1} << 14U;

// Round a share down or up to whole replicas (or units of `one`). A whole share stays as it is.
[[nodiscard]] std::uint32_t share_floor(Share share, Share one = kReplica);
[[nodiscard]] std::uint32_t share_ceil(Share share, Share one = kReplica);

struct Portion {
    std::uint64_t weight = 0;
    Share low = 0;
    Share high = 0;
};

// Divides `total` in proportion to the weights, keeping each portion within its limits. `total`
// must lie between the sum of the lows and the sum of the highs.
std::vector<Share> divide(Share total, const std::vector<Portion>& portions);

struct ShareQuestion {
    struct Node {
        std::uint32_t rack = 0;  // Counted from 0.
        std::uint32_t weight = 0;
    };
    std::vector<Node> nodes;
    std::uint64_t partitions = 0;
    std::uint64_t replicas = 0;  // Per partition; at most the number of nodes.
    std::uint32_t epsilon_percent = 0;
};

// Returns each node's share. The shares add up to partitions * replicas.
std::vector<Share> shares_of(const ShareQuestion& question);

}  // namespace distkv::placement
