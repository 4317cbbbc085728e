#include "metrics/histogram.h"

#include <gtest/gtest.h>

namespace distkv::metrics {
namespace {

std::size_t bucket_of(Duration took) {
    Histogram histogram;
    histogram.record(took);
    for (std::size_t i = 0; i < Histogram::kBuckets; ++i) {
        if (histogram.count_in(i) == 1) {
            return i;
        }
    }
    return Histogram::kBuckets;
}

TEST(Histogram, ABucketIncludesItsEndAndNothingBeyond) {
    for (std::size_t i = 0; i + 1 < Histogram::kBuckets; ++i) {
        EXPECT_EQ(bucket_of(Histogram::end_of(i)), i);
        EXPECT_EQ(bucket_of(Histogram::end_of(i) + 1ns), i + 1);
    }
}

TEST(Histogram, BucketsAreAQuarterWideAtMost) {
    EXPECT_EQ(Histogram::end_of(0), 4096ns);
    EXPECT_EQ(Histogram::end_of(Histogram::kBuckets - 2), 17'179'869'184ns);
    for (std::size_t i = 0; i + 2 < Histogram::kBuckets; ++i) {
        const double wider = static_cast<double>(Histogram::end_of(i + 1).count()) /
                             static_cast<double>(Histogram::end_of(i).count());
        EXPECT_GT(wider, 1.14);
        EXPECT_LE(wider, 1.25);
    }
}

TEST(Histogram, TheStrangestOnesHaveABucket) {
    EXPECT_EQ(bucket_of(-5s), 0U);
    EXPECT_EQ(bucket_of(0ns), 0U);
    EXPECT_EQ(bucket_of(Duration::max()), Histogram::kBuckets - 1);
}

TEST(Histogram, ManyOfOneKindAreRecordedAtOnce) {
    Histogram histogram;
    histogram.record(1ms, 1000);
    histogram.record(3s);
    EXPECT_EQ(histogram.count_in(bucket_of(1ms)), 1000U);
    EXPECT_EQ(histogram.sum(), 4s);
}

}  // namespace
}  // namespace distkv::metrics
