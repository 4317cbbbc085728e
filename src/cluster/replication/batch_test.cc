#include "replication/batch.h"

#include <gtest/gtest.h>

namespace distkv::replication {
namespace {

ReplicationBatch batch() {
    return {.echo = {.life = 5, .at = MonoTime(Duration(300))},
            .parts = {
                {.group = {8},
                 .what = {.source = {7}, .after = 20, .until = 22, .entries = {"a", "bc"}},
                 .is_all = true,
                 .closed = {9},
                 .epoch = 3,
                 .acknowledged = {6},
                 .asks_permission = true},
                {.group = {10}, .what = {.source = {9}}, .began = partition::Joined{{9}, 4, {}}}}};
}

BatchReceipt receipt() {
    return {.now = {.life = 5, .at = MonoTime(Duration(300))},
            .parts = {partition::BranchStatus{.taken = 20,
                                              .expects = 22,
                                              .newest = {6},
                                              .permits = true,
                                              .reign = 4,
                                              .differs = true},
                      NotTaken()}};
}

BatchReceipt led_by_nine() {
    return {.now = {}, .parts = {NotTaken{.leader = {9}}}};
}

Piece piece() {
    return {.group = {8}, .what = {.source = {7}, .index = 20, .rows = {{{}, "k", "v"}}}};
}

// Nodes of one cluster may run different programs: never change these expectations.
TEST(ReplicationBatch, GoldenBytes) {
    const auto stamp = [](char low) { return low + Bytes(7, '\0'); };
    EXPECT_EQ(encode(batch()), "\x01\x05\xac\x02\x02\x08\x07\x03\x14\x16\x03" + stamp(9) +
                                   stamp(6) + Bytes("\x09\x02\x01", 3) + "a\x02" + "bc" +
                                   Bytes("\x0a\x09\0\0\0\x04", 6) + stamp(0) + stamp(0) +
                                   Bytes("\0\x09\x04\x01\0\0\0\0\0", 9));
    EXPECT_EQ(encode(receipt()),
              "\x01\x05\xac\x02\x02\x03\x14\x16" + stamp(6) + Bytes("\4\1\0", 3));
    EXPECT_EQ(encode(led_by_nine()), Bytes("\x01\0\0\x01\x02\x09", 6));
    EXPECT_EQ(decode_batch_receipt(encode(led_by_nine())).value(), led_by_nine());
    EXPECT_EQ(decode_batch(encode(batch())).value(), batch());
    EXPECT_EQ(decode_batch_receipt(encode(receipt())).value(), receipt());
    EXPECT_EQ(decode_piece(encode(piece())).value(), piece());
    EXPECT_EQ(encode(piece()), Bytes("\1\x08\0\1\1\0\7\7\x14\0\1\0\1k\1v\0\0\0", 19));
    const BatchReceipt no_permission{.parts = {partition::BranchStatus{.taken = 2, .expects = 3}}};
    EXPECT_EQ(encode(no_permission), Bytes("\1\0\0\1\1\2\3", 7) + stamp(0) + Bytes(2, '\0'));
    EXPECT_EQ(decode_batch_receipt(encode(no_permission)).value(), no_permission);
    ReplicationBatch only_all = batch();
    only_all.parts.front().asks_permission = false;
    EXPECT_EQ(encode(only_all), encode(batch()).replace(10, 1, "\1"));
}

TEST(ReplicationBatch, WhatIsCutOrLongerIsRefused) {
    const auto expect_refused = [](const Bytes& whole, const auto& read) {
        for (std::size_t size = 0; size < whole.size(); ++size) {
            EXPECT_FALSE(read(ByteView(whole).substr(0, size)).has_value()) << size;
        }
        EXPECT_FALSE(read(whole + "x").has_value());
    };
    expect_refused(encode(batch()), decode_batch);
    expect_refused(encode(receipt()), decode_batch_receipt);
    expect_refused(encode(led_by_nine()), decode_batch_receipt);
    expect_refused(encode(piece()), decode_piece);
}

TEST(ReplicationBatch, APartThatGoesBackIsRefused) {
    ReplicationBatch back = batch();
    back.parts.front().what.until = 19;
    EXPECT_FALSE(decode_batch(encode(back)).has_value());
    ReplicationBatch too_many = batch();
    too_many.parts.front().what.until = 21;
    EXPECT_FALSE(decode_batch(encode(too_many)).has_value());
}

}  // namespace
}  // namespace distkv::replication
