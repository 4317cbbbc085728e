#include "partition/state/spans.h"

#include <gtest/gtest.h>

#include "partition/state/entry.h"
#include "partition/state/record.h"

namespace distkv::partition {
namespace {

using namespace std::string_literals;

Hlc in_micro(std::uint64_t micro) {
    return {micro << Hlc::kCounterBits};
}

TEST(Spans, AMomentMovesPastAllThatOverlap) {
    Spans spans;
    spans.add({in_micro(12), in_micro(15)});
    spans.add({in_micro(10), in_micro(12)});
    for (const auto& [asked, read] : {std::pair(9U, 9U), {10, 15}, {14, 15}, {15, 15}, {16, 16}}) {
        EXPECT_EQ(spans.moment_for(in_micro(asked)), in_micro(read).end_of_micro()) << asked;
    }
}

TEST(Spans, TheOldestAreKnownByTheirTicks) {
    Spans spans;
    for (std::uint64_t n = 0; n <= Spans::kKeptMax; ++n) {
        spans.add({in_micro(n * 1024), in_micro((n * 1024) + 1)});
    }
    EXPECT_EQ(spans.all.size(), Spans::kKeptMax);
    EXPECT_EQ(spans.moment_for(in_micro(0)).micros(), 255U);
    EXPECT_EQ(spans.moment_for(in_micro(1024)).micros(), 1025U);
    EXPECT_EQ(spans.moment_for(in_micro(1500)).micros(), 1500U);
}

TEST(Spans, KeepTheirBytes) {
    const Span span{{1}, {2}};
    const Bytes bytes = "\1\0\0\0\0\0\0\0\2\0\0\0\0\0\0\0"s;
    Record record;
    record.spans.add(span);
    EXPECT_EQ(encode(record), encode(Record()) + "\0\0\1"s + bytes);
    EXPECT_EQ(decode_record(encode(record)).value(), record);
    const Outcome outcome{.span = span};
    EXPECT_TRUE(encode(outcome).ends_with("\40\0\0"s + bytes));
    const Entry entry{.what = Changes{{outcome}}};
    EXPECT_EQ(decode_entry(encode(entry), {1}).value(), entry);
}

}  // namespace
}  // namespace distkv::partition
