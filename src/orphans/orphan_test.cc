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
    const base::Bytes bytes =
        "\1\2\3\1\4\1\0\0\1\2\3\4\6\5\0\7\0\0\2\3\2\1\2\4\0\0\0\0\0\0\7\1k\0019\1c\1n"s;
    EXPECT_EQ(encode(orphan), bytes);
    EXPECT_EQ(decode_orphan(bytes).value(), orphan);
    EXPECT_EQ(orphan.id(), "99470f0294e0f3439b1d");
    for (std::size_t size = 0; size < bytes.size(); ++size) {
        EXPECT_FALSE(decode_orphan(bytes.substr(0, size)).has_value());
    }
    EXPECT_FALSE(decode_orphan("\1\7" + bytes.substr(2)).has_value());
}

}  // namespace
}  // namespace distkv::orphans
