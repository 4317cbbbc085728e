#include "orphans/orphan.h"

#include <gtest/gtest.h>

namespace distkv::orphans {
namespace {

using namespace std::string_literals;

TEST(Orphan, KeepsItsBytesAndItsId) {
    const Orphan orphan{.kind = Kind::kIncrement,
                        .slot = {3},
                        .key = "k",
                        .value = "9",
                        .value_bytes = 1,
                        .by = 4,
                        .write = {{1, 2, 3}, 4, {6}, {5}},
                        .client = {"c", {7}},
                        .state = State::kApplied,
                        .note = "n",
                        .repair = {.id = {3, 2, 1}, .kind = Kind::kIncrement, .by = 4},
                        .repaired_at = {7}};
    const Bytes bytes =
        "\1\2\3\1\4\1\0\0\1\2\3\4\6\5\0\7\0\0\2\3\2\1\2\4\0\0\0\0\0\0\7\1k\0019\1c\1n\0"s;
    EXPECT_EQ(encode(orphan), bytes);
    EXPECT_EQ(decode_orphan(bytes).value(), orphan);
    EXPECT_EQ(orphan.id(), "99470f0294e0f3439b1d");
    for (std::size_t size = 0; size < bytes.size(); ++size) {
        EXPECT_FALSE(decode_orphan(bytes.substr(0, size)).has_value());
    }
    Orphan pipelined = orphan;
    pipelined.was_pipelined = true;
    EXPECT_EQ(encode(pipelined), bytes + "\0\0\1"s);
    EXPECT_EQ(decode_orphan(encode(pipelined)).value(), pipelined);
    EXPECT_FALSE(decode_orphan("\1\7" + bytes.substr(2)).has_value());
}

TEST(Orphan, GoldenBytesOfEveryField) {
    using Life = model::Lifetime::Kind;
    const Orphan orphan{
        .kind = Kind::kDelete,
        .slot = {2},
        .value_bytes = 3,
        .by = -1,
        .lifetime = {Life::kFor, 5},
        .key_existed = true,
        .write = {{6, 7, 8}, 9, {10}, {11}},
        .number = 12,
        .client = {"", {13}},
        .never_acknowledged = true,
        .was_dropped = true,
        .part = Part::kPrepared,
        .transaction = {24, 25, 26},
        .state = State::kResolving,
        .repair =
            {{14, 15, 16}, Kind::kExpire, 17, {Life::kUntil, 18}, {{19}, {{20}, 21}}, {22}, {27}},
        .repaired_at = {23}};
    const Bytes bytes = "\1\1\2\3" + Bytes(9, '\xff') +
                        "\1\2\5\1\6\7\x08\x09\x0a\x0b\x0c\x0d\1\0\1"
                        "\x0e\x0f\x10\3\x11\3\x12\x13\x14\x15\x16\x17\0\0\0\0\3\x18\x19\x1a"
                        "\1\x1b"s;
    EXPECT_EQ(encode(orphan), bytes);
    EXPECT_EQ(decode_orphan(bytes).value(), orphan);
}

}  // namespace
}  // namespace distkv::orphans
