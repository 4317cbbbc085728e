#include "time/budget.h"

#include <gtest/gtest.h>

namespace distkv::time {
namespace {

constexpr MonoTime kNow{100s};

TEST(Budget, ShrinksAsTimePasses) {
    const Budget budget = Budget::starting(kNow, 10s);
    EXPECT_EQ(budget.left(kNow), 10s);
    EXPECT_EQ(budget.left(kNow + 4s), 6s);
    EXPECT_FALSE(budget.spent(kNow + 9s));
    EXPECT_TRUE(budget.spent(kNow + 10s));
    EXPECT_EQ(budget.left(kNow + 1h), 0s);
    EXPECT_EQ(Budget::starting(kNow, -1s).left(kNow), 0s);
    EXPECT_EQ(Budget::starting(kNow, Duration::max()).deadline(), MonoTime::max());
}

}  // namespace
}  // namespace distkv::time
