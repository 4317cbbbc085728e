#include "partition/state/record.h"

#include <gtest/gtest.h>

namespace distkv::partition {
namespace {

Record example_record() {
    Record record{
        .mark = {.at = {300, 3}, .membership = {}},
        .state = {.keyspace = {1}, .slots = {{0}, {1}}},
        .counts = {.keys = 2, .expiring = 1, .bytes = 5, .evicted = 1, .hidden = 2, .sagas = 1},
        .followed = {{7}, 20},
        .copying = {.as_of = {{7}, 30}, .attempt = 9, .next_piece = 2},
        .cuts = {.firm = {4}, .last_closed = {9}, .made = {{3, {5}}}},
        .rows_until = {301, 4}};
    record.seen.raise({Hlc{0x1000}, {{1}, 2}});
    record.remembered.add({1, 1, 7}, 0, Hlc{0x1000}, "a");
    record.reigns.add({3, {10}, {11}});
    record.retries.add({1, 2, 7}, record.reigns.last());
    return record;
}

TEST(Record, GoldenBytes) {
    using namespace std::string_literals;
    const Bytes bytes =
        "\x01\x05\x01\xac\x02\x03\0"                              // Version, mark.
        "\x01\x01\x02\0\x10\0\0\0\0\0\0"                          // Seen.
        "\1\1\0\0\0\0\1\0\0\1\1\0\0\0\0\0\0\0\0\7"                // State.
        "\x04\x02\x0a\x02\x04\x02"                                // Counts.
        "\x01\x01\x01\x01\0\0\x10\0\0\0\0\0\0\x01\x07\x01\x61\0"  // Remembered.
        "\x07\x14\x07\x1e\x09\x02"                                // Followed, copying.
        "\2\0\0\0\3\x0a\x0b"                                      // Reigns.
        "\0\1\3\1\7\1\2"                                          // Retries.
        "\4\11\1\3\5"                                             // Cuts.
        "\xad\x02\x04"s;                                          // Rows until.
    EXPECT_EQ(encode(example_record()), bytes);
    EXPECT_EQ(decode_record(bytes).value(), example_record());
    EXPECT_EQ(decode_record(encode(Record{})).value(), Record{});

    Record led = example_record();
    led.tenures.go_on({{1}, {2}});
    EXPECT_TRUE(encode(led).ends_with("\0\1\1\0\0\0\0\0\0\0\2\0\0\0\0\0\0\0"s));
    EXPECT_EQ(decode_record(encode(led)).value(), led);
}

TEST(Record, TruncationsAndTailsAreCorrupt) {
    const Bytes whole = encode(example_record());
    for (std::size_t size = 0; size < whole.size(); ++size) {
        const auto record = decode_record(ByteView(whole).substr(0, size));
        ASSERT_FALSE(record.has_value()) << size;
        EXPECT_EQ(record.error().code, Errc::kCorrupt);
    }
    EXPECT_EQ(decode_record(whole + "x").error().code, Errc::kCorrupt);
    EXPECT_EQ(decode_record("\x02" + whole.substr(1)).error().code, Errc::kCorrupt);
}

}  // namespace
}  // namespace distkv::partition
