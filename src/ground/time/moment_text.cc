#include "time/moment_text.h"

#include <charconv>

#include "time/duration_text.h"

namespace distkv::time {
namespace {

constexpr std::string_view kMomentShape = "2026-11-20T10:15:00.080Z";

// Takes a number of `digits` digits off the front of `text`, and then `follows`.
bool take(std::string_view& text, std::size_t digits, std::string_view follows, int& out) {
    if (text.size() < digits + follows.size() || text.substr(digits, follows.size()) != follows ||
        text[0] == '-') {
        return false;
    }
    const auto [end, error] = std::from_chars(text.data(), text.data() + digits, out);
    const bool whole = error == std::errc() && end == text.data() + digits;
    text.remove_prefix(digits + follows.size());
    return whole;
}

// ".080Z" or "Z", to nanoseconds.
bool take_fraction(std::string_view text, int& nanos) {
    nanos = 0;
    if (text == "Z") {
        return true;
    }
    if (!text.starts_with('.') || !text.ends_with('Z') || text.size() < 3 || text.size() > 11) {
        return false;
    }
    std::string digits(text.substr(1, text.size() - 2));
    digits.resize(9, '0');
    std::string_view rest = digits;
    return take(rest, 9, "", nanos);
}

}  // namespace

Result<WallTime> parse_wall(std::string_view text) {
    int year = 0;
    int month = 0;
    int day = 0;
    int hour = 0;
    int minute = 0;
    int second = 0;
    int nanos = 0;
    std::string_view rest = text;
    const bool shaped = take(rest, 4, "-", year) && take(rest, 2, "-", month) &&
                        take(rest, 2, "T", day) && take(rest, 2, ":", hour) &&
                        take(rest, 2, ":", minute) && take(rest, 2, "", second) &&
                        take_fraction(rest, nanos);
    const std::chrono::year_month_day date{std::chrono::year(year),
                                           std::chrono::month(static_cast<unsigned>(month)),
                                           std::chrono::day(static_cast<unsigned>(day))};
    const bool fits =
        date.ok() && year >= 1970 && year <= 2200 && hour < 24 && minute < 60 && second < 60;
    if (!shaped || !fits) {
        return fail(Errc::kInvalid, "'" + std::string(text.substr(0, 64)) +
                                        "' is not a time between 1970 and 2200; use " +
                                        std::string(kMomentShape));
    }
    const auto since_epoch = std::chrono::sys_days(date).time_since_epoch();
    return WallTime(since_epoch + hour * 1h + minute * 1min + second * 1s + nanos * 1ns);
}

Result<Hlc> parse_past(std::string_view text, WallTime now) {
    if (const auto stamp = parse_hlc(text)) {
        return *stamp;
    }
    // Includes all stamps of that microsecond.
    const auto whole = [](WallTime moment) { return Hlc::at(moment).end_of_micro(); };
    if (text.starts_with('-')) {
        return whole(now - TRY(parse_duration(text.substr(1))));
    }
    const bool digits =
        !text.empty() && std::ranges::all_of(text, [](char c) { return c >= '0' && c <= '9'; });
    std::int64_t number = 0;
    if (digits &&
        std::from_chars(text.data(), text.data() + text.size(), number).ec == std::errc()) {
        constexpr std::int64_t kFirstMillis = 100'000'000'000;  // In seconds: the year 5138.
        constexpr std::int64_t kLastMillis = 100 * kFirstMillis;
        if (number < kLastMillis) {
            const std::int64_t millis = number < kFirstMillis ? number * 1000 : number;
            // WallTime ends in the year 2262, long after the last stamp.
            return whole(WallTime(std::min<std::int64_t>(millis, Duration::max() / 1ms) * 1ms));
        }
    }
    const auto moment = parse_wall(text);
    if (!moment) {
        return fail(Errc::kInvalid,
                    "'" + std::string(text.substr(0, 64)) +
                        "' is not a time; use -10m, 2026-11-20T10:15:00Z, seconds or "
                        "milliseconds since 1970, or a value of X-DistKV-Time");
    }
    return whole(*moment);
}

}  // namespace distkv::time
