#include <gtest/gtest.h>

#include "replication/replicator.h"

namespace distkv::replication {
namespace {

TEST(PositionHistory, AnAnswerIsNeverTooLateAndOnlyALittleTooEarly) {
    constexpr std::uint64_t kWrites = 100'000;
    PositionHistory history;
    for (std::uint64_t i = 1; i <= kWrites; ++i) {
        history.add({MonoTime(std::chrono::milliseconds(i)), i, {i}});
    }
    EXPECT_FALSE(history.before({0}));
    for (std::uint64_t i = 1; i <= kWrites; ++i) {
        const std::uint64_t index = history.before({i}).value().index;
        ASSERT_LE(index, i);
        ASSERT_LE(i - index, (kWrites - i) / 8);
    }
}

}  // namespace
}  // namespace distkv::replication
