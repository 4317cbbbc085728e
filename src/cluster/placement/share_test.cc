#include "placement/share.h"

#include <numeric>

#include <gtest/gtest.h>

#include "base/rng.h"
#include "placement/path.h"

namespace distkv::placement {
namespace {

// Converts shares to thousandths of a replica, to keep the tables readable.
std::vector<std::int64_t> thousandths(const std::vector<Share>& shares) {
    std::vector<std::int64_t> list;
    for (const Share share : shares) {
        list.push_back((share * 1000 + kReplica / 2) / kReplica);
    }
    return list;
}

using Shares = std::vector<std::int64_t>;

ShareQuestion question_of(const std::vector<std::uint32_t>& racks, std::uint64_t replicas) {
    ShareQuestion question{.partitions = 100, .replicas = replicas, .epsilon_percent = 50};
    for (const std::uint32_t rack : racks) {
        question.nodes.push_back({.rack = rack, .weight = 100});
    }
    return question;
}

TEST(Share, WholeNumbersNextToIt) {
    EXPECT_EQ(share_floor(7 * kReplica), 7U);
    EXPECT_EQ(share_ceil(7 * kReplica), 7U);
    EXPECT_EQ(share_floor(7 * kReplica - 100), 7U);  // Rounding errors are not fractions.
    EXPECT_EQ(share_ceil(7 * kReplica + 100), 7U);
    EXPECT_EQ(share_floor(7 * kReplica + kReplica / 2), 7U);
    EXPECT_EQ(share_ceil(7 * kReplica + kReplica / 2), 8U);
    EXPECT_EQ(share_ceil(0), 0U);
}

TEST(Share, DividesWithinLimits) {
    const Share one = kReplica;
    EXPECT_EQ(divide(6 * one, {{.weight = 1, .high = 9 * one}, {.weight = 2, .high = 9 * one}}),
              (std::vector<Share>{2 * one, 4 * one}));
    EXPECT_EQ(divide(6 * one, {{.weight = 1, .high = 9 * one}, {.weight = 2, .high = 3 * one}}),
              (std::vector<Share>{3 * one, 3 * one}));
    EXPECT_EQ(divide(6 * one, {{.weight = 1, .low = 5 * one, .high = 9 * one},
                               {.weight = 2, .high = 9 * one}}),
              (std::vector<Share>{5 * one, one}));
    // What exceeds all limits is left over.
    EXPECT_EQ(divide(6 * one, {{.weight = 1, .high = one}, {.weight = 2, .high = 3 * one}}),
              (std::vector<Share>{one, 3 * one}));
    EXPECT_TRUE(divide(0, {}).empty());
}

TEST(Share, IsProportionalWhereNothingIsInTheWay) {
    EXPECT_EQ(thousandths(shares_of(question_of({0, 0, 0, 0}, 3))),
              (Shares{75000, 75000, 75000, 75000}));
    ShareQuestion question = question_of({0, 0, 0}, 1);
    question.nodes[2].weight = 200;
    EXPECT_EQ(thousandths(shares_of(question)), (Shares{25000, 25000, 50000}));
    // Nobody has two replicas of one partition.
    question.replicas = 2;
    question.nodes[2].weight = 1000;
    EXPECT_EQ(thousandths(shares_of(question)), (Shares{50000, 50000, 100000}));
}

TEST(Share, RacksAreLimited) {
    // Rack 0 should have 150 of 200, and has 100: one replica of each partition.
    EXPECT_EQ(thousandths(shares_of(question_of({0, 0, 0, 1, 2}, 2))),
              (Shares{33333, 33333, 33333, 50000, 50000}));
    // Three racks are enough, so the only node of rack 1 has a replica of each partition.
    EXPECT_EQ(thousandths(shares_of(question_of({0, 0, 1, 2, 2}, 3))),
              (Shares{50000, 50000, 100000, 50000, 50000}));
    // Two are not. Rack 1 would have to hold 100, but may hold only 1.5 times 60.
    EXPECT_EQ(thousandths(shares_of(question_of({0, 0, 1, 0, 0}, 3))),
              (Shares{52500, 52500, 90000, 52500, 52500}));
    // Two racks for three replicas: one to two in each.
    EXPECT_EQ(thousandths(shares_of(question_of({0, 0, 1, 1}, 3))),
              (Shares{75000, 75000, 75000, 75000}));
}

TEST(Share, AddsUp) {
    for (std::uint64_t seed = 0; seed < 500; ++seed) {
        base::Rng rng(seed);
        ShareQuestion question{.partitions = std::uint64_t{1} << rng.below(15),
                               .epsilon_percent = static_cast<std::uint32_t>(rng.below(200))};
        for (std::uint64_t i = 0; i < 1 + rng.below(100); ++i) {
            question.nodes.push_back({.rack = static_cast<std::uint32_t>(rng.below(8)),
                                      .weight = static_cast<std::uint32_t>(1 + rng.below(10'000))});
        }
        question.replicas = 1 + rng.below(std::min<std::uint64_t>(7, question.nodes.size()));
        const std::vector<Share> shares = shares_of(question);
        const Share all = std::accumulate(shares.begin(), shares.end(), Share{0});
        const auto whole = static_cast<Share>(question.partitions * question.replicas) * kReplica;
        ASSERT_LE(std::abs(all - whole), kShareError / 4) << seed;
        for (const Share share : shares) {
            ASSERT_GE(share, 0) << seed;
            ASSERT_LE(share, static_cast<Share>(question.partitions) * kReplica + kShareError);
        }
    }
}

// The shortest path to 2 moves thing 12, which the step from 2 to 3 also needs. The search does not
// try the longer path through 1.
TEST(Path, IsTheShortestThatMovesNothingTwice) {
    const std::vector<Step> steps = {{0, 1, 10}, {0, 2, 12}, {1, 2, 11}, {2, 3, 12}, {2, 4, 13}};
    const auto path_to = [&](std::uint32_t goal) {
        return find_path({.nodes = 5, .sources = {0}, .goals = {goal}},
                         [&](std::uint32_t from, const std::vector<std::uint32_t>&, auto visit) {
                             for (const Step& step : steps) {
                                 if (step.from == from && visit(step.to, step.thing)) {
                                     return;
                                 }
                             }
                         });
    };
    EXPECT_EQ(path_to(1).size(), 1U);
    EXPECT_EQ(path_to(4).size(), 2U);
    EXPECT_TRUE(path_to(3).empty());
}

}  // namespace
}  // namespace distkv::placement
