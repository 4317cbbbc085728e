#include "load/latencies.h"

#include <gtest/gtest.h>

namespace distkv::load {
namespace {

Latencies of(const std::vector<Duration>& spans) {
    Latencies latencies;
    for (const Duration span : spans) {
        latencies.add(span);
    }
    return latencies;
}

TEST(Latencies, OfNothingAreNothing) {
    EXPECT_EQ(Latencies().count(), 0U);
    EXPECT_EQ(Latencies().at_share(0.99), 0ns);
}

TEST(Latencies, AreExactToAThirtySecond) {
    for (const Duration span : {Duration(10ns), Duration(31ns), Duration(32ns), Duration(64ns),
                                Duration(3us), Duration(1ms), Duration(7s), Duration(1h)}) {
        const Duration said = of({span}).at_share(0.5);
        EXPECT_GE(said, span);
        EXPECT_LE(said, span + span / 32) << span.count();
    }
}

TEST(Latencies, ASharesBucketHoldsThatManyOrMore) {
    Latencies latencies;
    for (int i = 0; i < 990; ++i) {
        latencies.add(1ms);
    }
    for (int i = 0; i < 10; ++i) {
        latencies.add(100ms);
    }
    EXPECT_EQ(latencies.count(), 1000U);
    EXPECT_LT(latencies.at_share(0.5), 2ms);
    EXPECT_LT(latencies.at_share(0.99), 2ms);
    EXPECT_GE(latencies.at_share(0.991), 100ms);
    EXPECT_GE(latencies.at_share(1), 100ms);
}

TEST(Latencies, TheStrangestOnesHaveABucket) {
    const Latencies latencies = of({-5ns, 0ns, 1ns, 24h * 10'000});
    EXPECT_EQ(latencies.at_share(0.5), 0ns);
    EXPECT_EQ(latencies.at_share(0.75), 1ns);
    EXPECT_GT(latencies.at_share(1), 4h);
}

TEST(Latencies, AreAddedAndSubtracted) {
    Latencies all = of({1us, 1ms});
    all.add(of({1ms, 1s}));
    EXPECT_EQ(all.count(), 4U);
    all.subtract(of({1us, 1s}));
    EXPECT_EQ(all.count(), 2U);
    EXPECT_LT(all.at_share(1), 2ms);
    EXPECT_GE(all.at_share(0.1), 1ms);
    // A count never goes below zero.
    all.subtract(of({1ms, 1ms, 1ms}));
    EXPECT_EQ(all.count(), 0U);
    EXPECT_EQ(all.at_share(0.5), 0ns);
}

}  // namespace
}  // namespace distkv::load
