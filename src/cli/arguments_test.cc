#include "cli/arguments.h"

#include <gtest/gtest.h>

namespace distkv::cli {
namespace {

TEST(Arguments, WholeNumbersStayInTheirRange) {
    EXPECT_EQ(*parse_whole("2", {2, 100}), 2U);
    EXPECT_EQ(*parse_whole("100", {2, 100}), 100U);
    EXPECT_EQ(*parse_whole("18446744073709551615", {}), UINT64_MAX);
    for (const char* text : {"1", "101", "", " 3", "3 ", "-3", "+3", "3.0", "0x3", "abc", "1e1",
                             "18446744073709551616"}) {
        const auto number = parse_whole(text, {2, 100});
        ASSERT_FALSE(number) << text;
        EXPECT_NE(number.error().detail.find("use 2 to 100"), std::string::npos) << text;
    }
    EXPECT_FALSE(parse_whole("18446744073709551616", {}));
}

TEST(Arguments, DecimalsRefuseWhatIsNoNumber) {
    EXPECT_EQ(*parse_decimal("2.5", {1, 100}), 2.5);
    for (const char* text : {"", "nan", "inf", "0.99", "101", "2.5x", "-1"}) {
        EXPECT_FALSE(parse_decimal(text, {1, 100})) << text;
    }
}

TEST(Arguments, SpansAddUp) {
    const SpanRange day{0s, 24h};
    EXPECT_EQ(*parse_span("10m", day), 10min);
    EXPECT_EQ(*parse_span("60s", day), 60s);
    EXPECT_EQ(*parse_span("1h30m", day), 90min);
    EXPECT_EQ(*parse_span("1m0.5s", day), 60500ms);
    EXPECT_EQ(*parse_span("250ms", day), 250ms);
    for (const char* text : {"", "10", "m", "10 m", "-5s", "5s-", "1h-30m", "1.2.3s", "25h", "s10",
                             "99999999999999999999h", "9e9s"}) {
        const auto span = parse_span(text, day);
        ASSERT_FALSE(span) << text;
        EXPECT_NE(span.error().detail.find("use 0s to 24h"), std::string::npos) << text;
    }
}

TEST(Arguments, ExactTextIsReadBackAsTheSameSpan) {
    for (const Duration span : {Duration(0s), Duration(60s), Duration(61s), Duration(90min),
                                Duration(1500ms), Duration(24h), Duration(1), Duration(1001us)}) {
        EXPECT_EQ(*parse_span(exact_text(span), {0s, 24h}), span) << exact_text(span);
    }
}

TEST(Arguments, QuotesKeepControlBytesAndLengthOut) {
    EXPECT_EQ(in_quotes("a\x1b[31mb"), "'a?[31mb'");
    EXPECT_EQ(in_quotes("\xff\xfe"),
              "'?"
              "?'");
    EXPECT_EQ(in_quotes(std::string(1000, 'x')).size(), 65U);
}

}  // namespace
}  // namespace distkv::cli
