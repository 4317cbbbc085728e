#include "partition/state/remembered.h"

#include <chrono>

#include <gtest/gtest.h>

namespace distkv::partition {
namespace {

using base::Errc;
using namespace std::chrono_literals;

constexpr time::Hlc kNow = time::Hlc::at(time::WallTime(std::chrono::hours(500'000)));

model::ProposalId request(std::uint64_t sequence, std::uint64_t coordinator = 1) {
    return {.coordinator = coordinator, .incarnation = 1, .sequence = sequence};
}

// Encodes and decodes the answers, as a restart or a snapshot does.
base::Result<Remembered> stored(const Remembered& all) {
    base::Encoder out;
    all.encode(out);
    base::Decoder in(out.view());
    return Remembered::decode(in);
}

TEST(Remembered, WhatComesBehindWhatHasGoneCanStillBeStored) {
    Remembered all;
    all.add(request(55), 0, kNow, "a");
    all.add(request(70), 61, kNow, "b");  // 55 goes.
    // Request 50 was evaluated before 70 was applied, and comes after it in the log.
    all.add(request(50), 45, kNow, "late");
    const auto again = stored(all);
    ASSERT_TRUE(again.has_value()) << again.error().detail;
    EXPECT_EQ(*again, all);
    EXPECT_EQ(again->find(request(50)).error().code, Errc::kUnknown);
    EXPECT_EQ(again->find(request(70))->value(), "b");
}

TEST(Remembered, TheSameWhereBytesAreShort) {
    Remembered all({.bytes_max = 100});
    for (std::uint64_t sequence = 10; sequence < 20; ++sequence) {
        all.add(request(sequence), 0, kNow, base::Bytes(40, 'x'));
    }
    all.add(request(5), 0, kNow, "late");
    const auto again = stored(all);
    ASSERT_TRUE(again.has_value()) << again.error().detail;
    EXPECT_EQ(*again, all);
}

TEST(Remembered, WhoComesBackAfterBeingForgottenRepeatsNothing) {
    Remembered all;
    all.add(request(100), 0, kNow, "first");
    const time::Hlc later = kNow.ahead_by(11min);
    all.add(request(200, 2), 0, later, "other");
    EXPECT_EQ(all.find(request(100)).error().code, Errc::kUnknown);
    all.add(request(300), 0, later, "again");
    const auto found = all.find(request(100));
    ASSERT_FALSE(found.has_value());
    EXPECT_EQ(found.error().code, Errc::kUnknown);
    EXPECT_EQ(all.find(request(300))->value(), "again");
}

// A record must fit into one piece of a saved state.
TEST(Remembered, ManyCoordinatorsTakeNoMoreThanAllMay) {
    Remembered all;
    for (std::uint64_t coordinator = 1; coordinator <= 200; ++coordinator) {
        for (std::uint64_t sequence = 1; sequence <= 60; ++sequence) {
            all.add(request(sequence, coordinator), 0, time::Hlc{kNow.word + coordinator},
                    base::Bytes(4000, 'x'));
        }
    }
    base::Encoder out;
    all.encode(out);
    EXPECT_LT(out.view().size(), std::size_t{5} << 20);
    EXPECT_GT(out.view().size(), std::size_t{3} << 20);
    EXPECT_EQ(*stored(all), all);
    EXPECT_EQ(all.find(request(60, 1)).error().code, Errc::kUnknown);
    EXPECT_EQ(all.find(request(61, 1))->has_value(), false);
    EXPECT_TRUE(all.find(request(1, 200))->has_value());
}

}  // namespace
}  // namespace distkv::partition
