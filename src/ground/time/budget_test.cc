#include "time/budget.h"

#include <gtest/gtest.h>

namespace distkv::time {
namespace {

constexpr MonoTime kBegan{100s};

TEST(Budget, ShrinksAsTimePasses) {
    const Budget budget = Budget::starting(kBegan, 10s);
    EXPECT_EQ(budget.left(kBegan), 10s);
    EXPECT_EQ(budget.left(kBegan + 4s), 6s);
    EXPECT_FALSE(budget.spent(kBegan + 9s));
    EXPECT_TRUE(budget.spent(kBegan + 10s));
    EXPECT_EQ(budget.left(kBegan + 1h), 0s);
    EXPECT_EQ(Budget::starting(kBegan, -1s).left(kBegan), 0s);
    EXPECT_EQ(Budget::starting(kBegan, Duration::max()).deadline(), MonoTime::max());
}

}  // namespace
}  // namespace distkv::time
