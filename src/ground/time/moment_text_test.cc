#include <gtest/gtest.h>

#include "time/text.h"

namespace distkv::time {
namespace {

constexpr WallTime kToday(1'766'225'724s);  // 2025-12-20T10:15:24Z

TEST(MomentText, ReadsWhatPeopleSay) {
    const auto whole = [](WallTime moment) { return Hlc{Hlc::at(moment).word | Hlc::kCounterMax}; };
    const struct {
        std::string_view text;
        Hlc moment;
    } cases[] = {
        {"-10m", whole(kToday - 10min)},
        {"-1.5s", whole(kToday - 1500ms)},
        {"2025-12-20T10:15:24Z", whole(kToday)},
        {"2025-12-20T10:15:24.5Z", whole(kToday + 500ms)},
        {"1766225724", whole(kToday)},
        {"1766225724500", whole(kToday + 500ms)},
        {"9999999999", kHlcMax},
        {"9999999999999", kHlcMax},
        {"0", whole(WallTime(0s))},
        {"2025-12-20T10:15:24.000001Z+7", Hlc{Hlc::at(kToday + 1us).word + 7}},
    };
    for (const auto& [text, moment] : cases) {
        const auto read = parse_past(text, kToday);
        ASSERT_TRUE(read.has_value()) << text << ": " << read.error().detail;
        EXPECT_EQ(*read, moment) << text;
    }
}

TEST(MomentText, SaysWhatWouldBeRight) {
    for (const std::string_view text : {"", "now", "-", "-10", "10m", "99999999999999999999",
                                        "2025-13-20T10:15:24Z", "2025-12-20"}) {
        EXPECT_FALSE(parse_past(text, kToday).has_value()) << text;
    }
    EXPECT_EQ(parse_past("yesterday", kToday).error().detail,
              "'yesterday' is not a time; use -10m, 2026-11-20T10:15:00Z, seconds or "
              "milliseconds since 1970, or a value of X-DistKV-Time");
}

}  // namespace
}  // namespace distkv::time
