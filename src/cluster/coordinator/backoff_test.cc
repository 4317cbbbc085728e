// Pauses between attempts.
#include "coordinator/backoff.h"

#include <gtest/gtest.h>

namespace distkv::coordinator {
namespace {

TEST(Backoff, DoublesWithJitterUpToALimit) {
    base::Rng rng(1);
    RetryBudget budget;
    Backoff backoff(rng);
    Duration pause = 10ms;
    for (int n = 0; n < 12; ++n) {
        const Duration next = backoff.next(budget);
        EXPECT_GE(next, pause / 2) << n;
        EXPECT_LE(next, pause) << n;
        pause = std::min<Duration>(2 * pause, 500ms);
    }
}

TEST(RetryBudget, WhatSucceedsEarnsHalfARetry) {
    RetryBudget budget;
    int taken = 0;
    while (budget.take()) {
        ++taken;
    }
    EXPECT_EQ(taken, 1000);
    budget.succeeded();
    EXPECT_FALSE(budget.take());
    budget.succeeded();
    EXPECT_TRUE(budget.take());
    EXPECT_FALSE(budget.take());
}

TEST(RetryBudget, WhoeverComesWhenNothingIsLeftWaitsLongest) {
    base::Rng rng(1);
    RetryBudget budget;
    while (budget.take()) {
    }
    Backoff backoff(rng);
    EXPECT_GE(backoff.next(budget), 250ms);
}

}  // namespace
}  // namespace distkv::coordinator
