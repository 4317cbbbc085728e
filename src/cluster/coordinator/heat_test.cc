#include "coordinator/heat.h"

#include <gtest/gtest.h>

namespace distkv::coordinator {
namespace {

TEST(Heat, FindsOneKeyAmongManyAndForgetsIt) {
    Heat heat(base::Rng(1));
    const Heat::Partition read{{1}, {0}};
    const Heat::Partition written{{1}, {256}};
    MonoTime now{100s};
    for (int i = 0; i < 800'000; ++i, now += 10us) {
        const bool writes = i % 8 != 0;
        if (heat.samples()) {
            heat.add(writes ? written : read, writes ? std::to_string(i) : "star", writes, now);
        }
    }
    const Heat::Table rates = heat.rates(now);
    ASSERT_EQ(rates.keys.size(), 1U);
    EXPECT_NEAR(static_cast<double>(rates.keys.at({read, "star"}).reads), 12'500, 2000);
    EXPECT_NEAR(static_cast<double>(rates.partitions.at(written).writes), 87'500, 4000);
    EXPECT_TRUE(heat.is_hot(read, now));
    EXPECT_FALSE(heat.is_hot(written, now));
    EXPECT_TRUE(heat.rates(now + 10s).partitions.empty());
}

TEST(Heat, ALoadThatIsSpreadEvenlyAddsUp) {
    for (const int per_second : {10, 300, 5000}) {
        Heat heat(base::Rng(1));
        MonoTime now{100s};
        for (std::uint64_t i = 0; now < MonoTime{118s}; ++i, now += 1'000'000us / per_second) {
            if (heat.samples()) {
                heat.add({{1}, {i % 64 * 256}}, std::to_string(i), true, now);
            }
        }
        double sum = 0;
        for (const auto& [partition, uses] : heat.rates(now).partitions) {
            sum += static_cast<double>(uses.writes);
        }
        EXPECT_NEAR(sum, per_second, 0.2 * per_second);
    }
}

}  // namespace
}  // namespace distkv::coordinator
