// The hash that breaks all ties in placement. It must never change: a release that computed it
// differently would want replicas elsewhere. ring_test.cc holds golden values.
#pragma once

#include "base/prelude.h"

namespace distkv::placement {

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

}  // namespace distkv::placement
