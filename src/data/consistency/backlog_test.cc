#include "consistency/backlog.h"

#include <gtest/gtest.h>

namespace distkv::consistency {
namespace {

constexpr MonoTime kPromisedAt{100s};

TEST(Backlog, HoldsBackWhatTheSlowestBranchMayNotLack) {
    Backlog backlog;
    backlog.promise({1}, {10}, kPromisedAt);
    backlog.promise({2}, {10}, kPromisedAt);
    EXPECT_FALSE(backlog.acknowledge({{12}, 2}, 3, kPromisedAt));
    EXPECT_TRUE(backlog.acknowledge({{13}, 2}, 3, kPromisedAt));
    EXPECT_FALSE(backlog.acknowledge({{11}}, 3, kPromisedAt));
    backlog.take_receipt({1}, {20});
    EXPECT_TRUE(backlog.acknowledge({{14}}, 3, kPromisedAt));
    backlog.take_receipt({2}, {11});
    EXPECT_FALSE(backlog.acknowledge({{14}}, 3, kPromisedAt));
    backlog.take_receipt({2}, {15});
    EXPECT_FALSE(backlog.acknowledge({{15}, UINT64_MAX}, 3, kPromisedAt));
    EXPECT_GT(backlog.acknowledge({{16}, 4}, 3, kPromisedAt), kPromisedAt + kPromiseLasts);
    EXPECT_FALSE(backlog.acknowledge({{16}, 4}, 3, kPromisedAt + 2s)) << "the promise has ended";
}

TEST(Backlog, ANewLeaderWaitsOutThePromisesOfTheLast) {
    Backlog backlog(kPromisedAt);
    EXPECT_TRUE(backlog.acknowledge({{1}}, 100, kPromisedAt + kPromiseLasts));
    EXPECT_FALSE(backlog.retire(kPromisedAt + kPromiseLasts));
    EXPECT_FALSE(backlog.acknowledge({{1}}, 100, kPromisedAt + 2s));
}

TEST(Backlog, TheBoundChangesOnlyWhenNoBranchReliesOnIt) {
    Backlog backlog;
    EXPECT_TRUE(backlog.promise({1}, {10}, kPromisedAt));
    EXPECT_FALSE(backlog.retire(kPromisedAt));
    EXPECT_FALSE(backlog.promise({1}, {10}, kPromisedAt + 1s));
    EXPECT_TRUE(backlog.retire(kPromisedAt + 2s));
}

}  // namespace
}  // namespace distkv::consistency
