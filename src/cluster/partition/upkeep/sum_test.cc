#include "partition/upkeep/sum.h"

#include <gtest/gtest.h>

namespace distkv::partition {
namespace {

using base::Bytes;

TEST(Sum, GoldenBytes) {
    const Sum sum{.index = 300, .of = {.high = 1, .low = 2, .keys = 3}, .keys_counted = 4};
    const Bytes bytes("\x01\xac\x02\x01\0\0\0\0\0\0\0\x02\0\0\0\0\0\0\0\x03\x04", 21);
    EXPECT_EQ(encode(sum), bytes);
    EXPECT_EQ(decode_sum(bytes).value(), sum);
    EXPECT_FALSE(sum.is_sound());
    for (std::size_t size = 0; size < bytes.size(); ++size) {
        EXPECT_FALSE(decode_sum(bytes.substr(0, size)).has_value());
    }
}

}  // namespace
}  // namespace distkv::partition
