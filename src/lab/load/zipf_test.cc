#include "load/zipf.h"

#include <gtest/gtest.h>

namespace distkv::load {
namespace {

constexpr int kZipfDraws = 400'000;

// Each rank's share of many draws, beside the formula: four standard deviations are allowed, and
// the test is a pure function of its seed.
void expect_formula(std::uint64_t ranks, double theta, const Zipf& zipf) {
    double sum = 0;
    for (std::uint64_t rank = 1; rank <= ranks; ++rank) {
        sum += std::pow(static_cast<double>(rank), -theta);
    }
    base::Rng rng(7);
    std::vector<int> counts(ranks + 1);
    for (int i = 0; i < kZipfDraws; ++i) {
        const std::uint64_t rank = zipf.draw(rng);
        ASSERT_GE(rank, 1U);
        ASSERT_LE(rank, ranks);
        ++counts[rank];
    }
    for (const std::uint64_t rank : {1UL, 2UL, 3UL, 4UL, 10UL, 37UL, ranks}) {
        if (rank <= ranks) {
            const double expected = kZipfDraws * std::pow(static_cast<double>(rank), -theta) / sum;
            EXPECT_NEAR(counts[rank], expected, 4 * std::sqrt(expected)) << rank << " of " << ranks;
        }
    }
}

TEST(Zipf, EachRankComesAsOftenAsTheFormulaSays) {
    for (const double theta : {0.5, 0.99}) {
        for (const std::uint64_t ranks : {1UL, 2UL, 100UL, 5000UL}) {
            expect_formula(ranks, theta, Zipf(ranks, theta));
        }
    }
}

TEST(Zipf, TheNumberOfRanksMayChange) {
    Zipf zipf(3, 0.99);
    zipf.set_ranks(1000);
    EXPECT_EQ(zipf.ranks(), 1000U);
    expect_formula(1000, 0.99, zipf);
}

TEST(Zipf, ManyRanksCostNoMore) {
    const Zipf zipf(1'000'000'000'000, 0.99);
    base::Rng rng(1);
    std::uint64_t largest = 0;
    for (int i = 0; i < 1000; ++i) {
        largest = std::max(largest, zipf.draw(rng));
    }
    EXPECT_GT(largest, 1'000'000'000U);
}

}  // namespace
}  // namespace distkv::load
