#include "load/permutation.h"

#include <gtest/gtest.h>

namespace distkv::load {
namespace {

TEST(Permutation, GivesEachNumberOnce) {
    for (const std::uint64_t size : {1U, 2U, 3U, 4U, 5U, 1000U, 1024U, 1025U, 65536U}) {
        const Permutation permutation(size);
        std::vector<std::uint64_t> all;
        for (std::uint64_t i = 0; i < size; ++i) {
            all.push_back(permutation(i));
        }
        std::ranges::sort(all);
        for (std::uint64_t i = 0; i < size; ++i) {
            ASSERT_EQ(all[i], i) << "of " << size;
        }
    }
}

TEST(Permutation, TheFirstOnesLieFarApart) {
    constexpr std::uint64_t kSize = 1'000'000;
    constexpr std::uint64_t kFirst = 100;
    const Permutation permutation(kSize);
    std::vector<std::uint64_t> tenths(10);
    for (std::uint64_t i = 0; i < kFirst; ++i) {
        ++tenths[permutation(i) * tenths.size() / kSize];
    }
    for (const std::uint64_t count : tenths) {
        EXPECT_GE(count, 2U);
        EXPECT_LE(count, 25U);
    }
}

TEST(Permutation, ManyNumbersFit) {
    EXPECT_LT(Permutation(1'000'000'000'000)(7), 1'000'000'000'000U);
    EXPECT_LT(Permutation(UINT64_MAX)(UINT64_MAX - 1), UINT64_MAX);
}

}  // namespace
}  // namespace distkv::load
