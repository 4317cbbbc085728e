#include "partition/record.h"

#include <gtest/gtest.h>

namespace distkv::partition {
namespace {

using base::Bytes;
using base::Errc;

Record example() {
    Record record{.mark = {.at = {300, 3}, .membership = {}},
                  .seen = {},
                  .state = {.keyspace = {1}, .slots = {{0}, {1}}},
                  .counts = {.keys = 2, .expiring = 1},
                  .remembered = {}};
    record.seen.raise({time::Hlc{0x1000}, {{1}, 2}});
    record.remembered.add({1, 1, 7}, 0, time::Hlc{0x1000}, "a");
    return record;
}

Record of_a_branch(std::uint64_t attempt) {
    Record record;
    record.followed = {{7}, 20};
    if (attempt != 0) {
        record.copying = {.as_of = {{7}, 30}, .attempt = attempt, .next_piece = 2};
    }
    return record;
}

// What is on disk must stay readable: never change these expectations.
TEST(Record, GoldenBytes) {
    const struct {
        Record record;
        Bytes bytes;
    } cases[] = {
        {{}, Bytes("\x01\x04\x01\0\0\0\0\x01\0\0\0\0\0\0\0\0\0\x01\0\0", 20)},
        {example(), Bytes("\x01\x05\x01\xac\x02\x03\0"
                          "\x01\x01\x02\0\x10\0\0\0\0\0\0"
                          "\x01\x01\0\0\0\0\x01\0\x04\x02"
                          "\x01\x01\x01\x01\0\0\x10\0\0\0\0\0\0\x01\x07\x01"
                          "a\0",
                          7 + 11 + 10 + 16 + 2)},
        {of_a_branch(0), Bytes("\x02\x04\x01\0\0\0\0\x01\0\0\0\0\0\0\0\0\0\x01\0\0\x07\x14", 22)},
        {of_a_branch(9),
         Bytes("\x03\x04\x01\0\0\0\0\x01\0\0\0\0\0\0\0\0\0\x01\0\0\x07\x14\x07\x1e\x09\x02", 26)},
    };
    for (const auto& [record, bytes] : cases) {
        EXPECT_EQ(encode(record), bytes);
        EXPECT_EQ(decode_record(bytes).value(), record);
    }
    Record sized = example();
    sized.counts += {.bytes = 5, .evicted = 1};
    EXPECT_EQ(encode(sized), "\x06\x0a\x02" + encode(example()));
    EXPECT_EQ(decode_record(encode(sized)).value(), sized);
    Record mixed = sized;
    mixed.rows_until = {301, 4};
    EXPECT_EQ(encode(mixed), "\x07\xad\x02\x04" + encode(sized));
    EXPECT_EQ(decode_record(encode(mixed)).value(), mixed);
}

TEST(Record, GoldenBytesAfterTheHomeHasMoved) {
    Record record = of_a_branch(9);
    const Bytes moved = encode(record).substr(1) + Bytes("\2\0\0\0\3\x0a\x0b", 7);
    record.reigns.add({3, {10}, {11}});
    EXPECT_EQ(encode(record), "\4" + moved);
    EXPECT_EQ(decode_record(encode(record)).value(), record);
    record.retries.add({1, 2, 7}, record.reigns.last());
    EXPECT_EQ(encode(record), "\5" + moved + Bytes("\0\1\3\1\7\1\2", 7));
    EXPECT_EQ(decode_record(encode(record)).value(), record);
}

TEST(Record, TruncationsAndTailsAreCorrupt) {
    const Bytes whole = encode(example());
    for (std::size_t size = 0; size < whole.size(); ++size) {
        const auto record = decode_record(base::ByteView(whole).substr(0, size));
        ASSERT_FALSE(record.has_value()) << size;
        EXPECT_EQ(record.error().code, Errc::kCorrupt);
    }
    EXPECT_EQ(decode_record(whole + "x").error().code, Errc::kCorrupt);
    EXPECT_EQ(decode_record("\x02" + whole.substr(1)).error().code, Errc::kCorrupt);
}

}  // namespace
}  // namespace distkv::partition
