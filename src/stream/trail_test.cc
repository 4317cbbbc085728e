#include "stream/trail.h"

#include <gtest/gtest.h>

namespace distkv::stream {
namespace {

TEST(Trail, AnAnswerIsNeverTooLateAndOnlyALittleTooEarly) {
    constexpr std::uint64_t kWrites = 100'000;
    Trail trail;
    for (std::uint64_t i = 1; i <= kWrites; ++i) {
        trail.add({time::MonoTime(std::chrono::milliseconds(i)), i, {i}});
    }
    EXPECT_FALSE(trail.before({0}));
    for (std::uint64_t i = 1; i <= kWrites; ++i) {
        const std::uint64_t index = trail.before({i}).value().index;
        ASSERT_LE(index, i);
        ASSERT_LE(i - index, (kWrites - i) / 8);
    }
}

}  // namespace
}  // namespace distkv::stream
