#include "load/payload.h"

#include <gtest/gtest.h>

#include "load/tally.h"

namespace distkv::load {
namespace {

TEST(Payload, KeysSortAsTheyAreNumbered) {
    EXPECT_EQ(KeyName(0).view(), "key:000000000000");
    EXPECT_EQ(KeyName(1234).view(), "key:000000001234");
    EXPECT_EQ(KeyName(kKeysMax - 1).view(), "key:999999999999");
}

TEST(Payload, ValuesAreAsLongAsTheyShouldBeAndDiffer) {
    Values values(1000, 7);
    Values again(1000, 7);
    const Bytes first(values.next(1000));
    EXPECT_EQ(first, again.next(1000));
    EXPECT_EQ(first.size(), 1000U);
    EXPECT_NE(first, values.next(1000));
    EXPECT_EQ(values.next(1).size(), 1U);
    // Random bytes: each of the 256 comes about four times, and none often enough to be packed.
    for (const char byte : first) {
        EXPECT_LT(std::ranges::count(first, byte), 20);
    }
}

TEST(Tally, AServerCannotFillMemoryWithWords) {
    Tally tally;
    for (int i = 0; i < 100; ++i) {
        tally.error("WORD" + std::to_string(i) + " and so on");
    }
    tally.error(Bytes(100'000, 'x'));
    EXPECT_EQ(tally.errors(), 101U);
    EXPECT_EQ(tally.errors_by_word().size(), 33U);
    EXPECT_EQ(tally.errors_by_word().at("WORD0"), 1U);
    EXPECT_EQ(tally.errors_by_word().at("(others)"), 69U);
    EXPECT_EQ(tally.first_error(), "WORD0 and so on");
}

TEST(Tally, WhatGotNoAnswerCountsInTheLatenciesOnly) {
    Tally tally;
    tally.done(Action::kRead, 1ms);
    tally.unknown(Action::kRead, 2s);
    tally.unsent(Action::kUpdate, 3s);
    EXPECT_EQ(tally.done(), 1U);
    EXPECT_EQ(tally.unknown() + tally.unsent(), 2U);
    EXPECT_EQ(tally.of(Action::kRead).latencies.count(), 2U);
    EXPECT_EQ(tally.of(Action::kRead).worst, 2s);
    EXPECT_EQ(tally.of(Action::kUpdate).worst, 3s);
}

}  // namespace
}  // namespace distkv::load
