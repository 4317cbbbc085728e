#include <gtest/gtest.h>

#include "peer/calls.h"

namespace distkv::peer {
namespace {

constexpr std::uint64_t kBegin = 1'000'000'000'000'000;

TEST(Once, ANumberIsFirstOnce) {
    Once once;
    for (const std::uint64_t number : {5, 6, 9, 7, 8, 4}) {
        EXPECT_TRUE(once.is_first(kBegin + number)) << number;
    }
    for (std::uint64_t number = 4; number <= 9; ++number) {
        EXPECT_FALSE(once.is_first(kBegin + number)) << number;
    }
}

TEST(Once, FarBehindCountsAsRepeated) {
    Once once;
    EXPECT_TRUE(once.is_first(kBegin));
    EXPECT_TRUE(once.is_first(kBegin + 65'535));
    EXPECT_TRUE(once.is_first(kBegin + 1));
    EXPECT_FALSE(once.is_first(kBegin));
    EXPECT_TRUE(once.is_first(kBegin + 1'000'000));
    EXPECT_FALSE(once.is_first(kBegin + 65'535));
    EXPECT_TRUE(once.is_first(kBegin + 999'999));
}

TEST(Once, AnAskerMayStartAnewAndItsOldQuestionsStayOld) {
    Once once;
    EXPECT_TRUE(once.is_first(5 * kBegin));
    EXPECT_TRUE(once.is_first(kBegin));
    EXPECT_FALSE(once.is_first(5 * kBegin));
    EXPECT_TRUE(once.is_first(kBegin + 1));
    EXPECT_TRUE(once.is_first(0));
}

}  // namespace
}  // namespace distkv::peer
