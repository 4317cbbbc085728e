#include "placement/ring.h"

#include <gtest/gtest.h>

namespace distkv::placement {
namespace {

std::vector<std::uint64_t> order_from(const Ring& ring, const std::vector<Ring::Node>& nodes,
                                      std::uint64_t from) {
    std::vector<std::uint64_t> order;
    ring.walk(from, [&](std::size_t node) {
        order.push_back(nodes[node].id.value);
        return false;
    });
    return order;
}

// Returns for each node how many of 4096 points of the ring reach it first.
std::vector<std::uint64_t> firsts(const std::vector<Ring::Node>& nodes) {
    const Ring ring(nodes);
    std::vector<std::uint64_t> count(nodes.size());
    for (std::uint64_t i = 0; i < 4096; ++i) {
        ring.walk(mix(i), [&](std::size_t node) {
            ++count[node];
            return true;
        });
    }
    return count;
}

std::vector<Ring::Node> ordinary(std::uint64_t nodes) {
    std::vector<Ring::Node> list;
    for (std::uint64_t i = 1; i <= nodes; ++i) {
        list.push_back({.id = {i}, .weight = 100});
    }
    return list;
}

// Never change these expectations: every placement would change with them.
TEST(Ring, GoldenHashes) {
    EXPECT_EQ(mix(0), 0xe220a8397b1dcdafU);  // The first number of splitmix64 from 0.
    EXPECT_EQ(mix(1), 0x910a2dec89025cc1U);
    EXPECT_EQ(mix(1, 2), 0xbcd9dbb49673066bU);
    EXPECT_EQ(mix(2, 1), 0xe06dd043328bd285U);
    EXPECT_EQ(point_hash(1, 2), 0x243eca78b052ea75U);
    EXPECT_EQ(partition_hash(1, 2), 0xdbc1933231159e56U);
}

TEST(Ring, GoldenOrder) {
    const std::vector<Ring::Node> nodes = ordinary(5);
    const Ring ring(nodes);
    using Order = std::vector<std::uint64_t>;
    EXPECT_EQ(order_from(ring, nodes, partition_hash(1, 0)), (Order{2, 4, 5, 1, 3}));
    EXPECT_EQ(order_from(ring, nodes, partition_hash(1, 1)), (Order{5, 2, 4, 3, 1}));
    EXPECT_EQ(order_from(ring, nodes, UINT64_MAX), (Order{4, 5, 1, 3, 2}));
}

TEST(Ring, EachNodeIsAskedOnce) {
    const std::vector<Ring::Node> nodes = ordinary(50);
    std::vector<std::uint64_t> order = order_from(Ring(nodes), nodes, mix(7));
    std::ranges::sort(order);
    for (std::uint64_t i = 0; i < 50; ++i) {
        EXPECT_EQ(order[i], i + 1);
    }
    EXPECT_EQ(order.size(), 50U);
}

TEST(Ring, NobodyElseMovesWhenOneComes) {
    const std::vector<Ring::Node> nodes = ordinary(10);
    const std::vector<Ring::Node> more = ordinary(11);
    const Ring ring(nodes);
    const Ring with(more);
    for (std::uint64_t i = 0; i < 1000; ++i) {
        std::vector<std::uint64_t> order = order_from(with, more, mix(i));
        std::erase(order, 11U);
        ASSERT_EQ(order, order_from(ring, nodes, mix(i)));
    }
}

TEST(Ring, WhoWeighsMoreIsAskedMore) {
    std::vector<Ring::Node> nodes = ordinary(4);
    nodes[3].weight = 300;
    const std::vector<std::uint64_t> count = firsts(nodes);
    for (int i = 0; i < 3; ++i) {
        EXPECT_NEAR(static_cast<double>(count[static_cast<std::size_t>(i)]), 4096.0 / 6,
                    4096.0 / 18);
    }
    EXPECT_NEAR(static_cast<double>(count[3]), 4096.0 / 2, 4096.0 / 12);
}

// A keyspace must not prefer the node that has the same number.
TEST(Ring, PartitionsPreferNoNode) {
    for (std::uint64_t keyspace = 1; keyspace <= 10; ++keyspace) {
        const Ring ring(ordinary(10));
        std::vector<std::uint64_t> count(10);
        for (std::uint64_t partition = 0; partition < 64; ++partition) {
            ring.walk(partition_hash(keyspace, partition), [&](std::size_t node) {
                ++count[node];
                return true;
            });
        }
        EXPECT_LT(*std::ranges::max_element(count), 20U) << keyspace;
    }
}

TEST(Ring, OfNobodyAsksNobody) {
    Ring({}).walk(1, [](std::size_t) { return false; });
}

}  // namespace
}  // namespace distkv::placement
