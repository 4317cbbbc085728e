#include "load/workload.h"

#include <gtest/gtest.h>

namespace distkv::load {
namespace {

constexpr int kDraws = 100'000;

Recipe recipe(std::string_view text, Distribution distribution) {
    Recipe made = parse_recipe(text).value();
    made.distribution = distribution;
    return made;
}

TEST(Workload, IsAFunctionOfItsSeed) {
    const auto story = [](std::uint64_t seed) {
        Workload workload(
            {.recipe = parse_recipe("f").value(), .keys = 1000, .size = {1, 9}, .seed = seed});
        std::vector<std::uint64_t> all;
        for (int i = 0; i < 100; ++i) {
            const Operation operation = workload.next().value();
            all.insert(all.end(), {static_cast<std::uint64_t>(operation.action), operation.key,
                                   operation.value_bytes});
        }
        return all;
    };
    EXPECT_EQ(story(3), story(3));
    EXPECT_NE(story(3), story(4));
}

TEST(Workload, ActionsComeInTheirShares) {
    Workload workload({.recipe = parse_recipe("read=60,update=25,insert=10,modify=5").value(),
                       .keys = 10,
                       .size = {5, 8}});
    std::array<int, kActions> counts{};
    std::uint64_t next_insert = 10;
    std::set<std::uint64_t> sizes;
    for (int i = 0; i < kDraws; ++i) {
        const Operation operation = workload.next().value();
        ++counts[static_cast<std::size_t>(operation.action)];
        if (operation.action == Action::kInsert) {
            EXPECT_EQ(operation.key, next_insert++);
        } else {
            EXPECT_LT(operation.key, 10U);
        }
        EXPECT_EQ(operation.value_bytes == 0, operation.action == Action::kRead);
        sizes.insert(operation.value_bytes);
    }
    const std::array<double, kActions> shares = {0.6, 0.25, 0.1, 0.05};
    for (std::size_t i = 0; i < kActions; ++i) {
        const double expected = shares[i] * kDraws;
        EXPECT_NEAR(counts[i], expected, 4 * std::sqrt(expected)) << kActionNames[i];
    }
    EXPECT_EQ(sizes, (std::set<std::uint64_t>{0, 5, 6, 7, 8}));
}

TEST(Workload, UniformMeansEachKeyAsOften) {
    Workload workload({.recipe = recipe("get", Distribution::kUniform), .keys = 20});
    std::map<std::uint64_t, int> counts;
    for (int i = 0; i < kDraws; ++i) {
        ++counts[workload.next()->key];
    }
    ASSERT_EQ(counts.size(), 20U);
    for (const auto& [key, count] : counts) {
        EXPECT_NEAR(count, 0.05 * kDraws, 4 * std::sqrt(0.05 * kDraws)) << key;
    }
}

TEST(Workload, ZipfianMeansThatTheMostWantedKeyHasItsShareAndLiesAnywhere) {
    constexpr std::uint64_t kKeys = 1000;
    Workload workload({.recipe = recipe("get", Distribution::kZipfian), .keys = kKeys});
    std::map<std::uint64_t, int> counts;
    for (int i = 0; i < kDraws; ++i) {
        ++counts[workload.next()->key];
    }
    double sum = 0;
    for (std::uint64_t rank = 1; rank <= kKeys; ++rank) {
        sum += std::pow(static_cast<double>(rank), -0.99);
    }
    std::vector<std::pair<int, std::uint64_t>> ranked;
    for (const auto& [key, count] : counts) {
        ranked.emplace_back(count, key);
    }
    std::ranges::sort(ranked, std::greater());
    EXPECT_NEAR(ranked[0].first, kDraws / sum, 4 * std::sqrt(kDraws / sum));
    EXPECT_NEAR(ranked[1].first, kDraws / sum / 1.986, 4 * std::sqrt(kDraws / sum / 2));
    EXPECT_GT(ranked[0].second, 10U);
    EXPECT_GT(
        std::max(ranked[0].second, ranked[1].second) - std::min(ranked[0].second, ranked[1].second),
        10U);
}

TEST(Workload, LatestFollowsWhatIsInserted) {
    Workload workload({.recipe = recipe("read=90,insert=10", Distribution::kLatest), .keys = 100});
    std::uint64_t newest = 99;
    int of_newest = 0;
    int reads = 0;
    for (int i = 0; i < kDraws; ++i) {
        const Operation operation = workload.next().value();
        if (operation.action == Action::kInsert) {
            newest = operation.key;
            workload.inserted(operation.key);
            continue;
        }
        ASSERT_LE(operation.key, newest);
        ++reads;
        of_newest += operation.key == newest ? 1 : 0;
    }
    EXPECT_GT(newest, 9000U);
    // 1 / zeta(10,000, 0.99) = 0.098, and more while there were fewer keys.
    EXPECT_GT(of_newest, reads * 0.095);
    EXPECT_LT(of_newest, reads * 0.14);
}

TEST(Workload, WhatHasNotBeenAnsweredIsNotReadYet) {
    Workload workload({.recipe = recipe("read=50,insert=50", Distribution::kLatest), .keys = 5});
    for (int i = 0; i < 1000; ++i) {
        const Operation operation = workload.next().value();
        EXPECT_TRUE(operation.action == Action::kInsert || operation.key < 5);
    }
}

// Answers overtake each other.
TEST(Workload, NothingIsReadBeforeWhatWasInsertedBeforeIt) {
    Workload workload({.recipe = recipe("read=50,insert=50", Distribution::kLatest), .keys = 5});
    std::uint64_t first = 0;
    for (int i = 0; i < 1000; ++i) {
        const Operation operation = workload.next().value();
        if (operation.action == Action::kRead) {
            EXPECT_LT(operation.key, 5U);
        } else if (first == 0) {
            first = operation.key;
        } else {
            workload.inserted(operation.key);
        }
    }
    workload.inserted(first);
    std::uint64_t newest = 0;
    for (int i = 0; i < 1000; ++i) {
        newest = std::max(newest, workload.next()->key);
    }
    EXPECT_GT(newest, 400U);
}

TEST(Workload, SequentialGoesRoundAndRound) {
    Workload workload({.recipe = recipe("set", Distribution::kSequential), .keys = 3});
    for (const std::uint64_t key : {0U, 1U, 2U, 0U, 1U}) {
        EXPECT_EQ(workload.next()->key, key);
    }
}

TEST(Workload, LoadingIsToInsertEachKeyOnce) {
    Workload workload({.recipe = parse_recipe("insert=100").value(), .operations_max = 3});
    for (const std::uint64_t key : {0U, 1U, 2U}) {
        EXPECT_EQ(workload.next()->key, key);
    }
    EXPECT_FALSE(workload.next().has_value());
}

}  // namespace
}  // namespace distkv::load
