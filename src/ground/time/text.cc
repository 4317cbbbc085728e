#include "time/text.h"

#include <cstdio>

namespace distkv::time {
namespace {

struct Unit {
    std::string_view name;
    std::int64_t nanos;
};

// The largest first. Minutes are written "min" because "m" beside "ms" is easily misread.
constexpr std::array kUnits{
    Unit{"h", 3'600'000'000'000}, Unit{"min", 60'000'000'000}, Unit{"s", 1'000'000'000},
    Unit{"ms", 1'000'000},        Unit{"us", 1'000},           Unit{"ns", 1},
};

std::int64_t unit_nanos(std::string_view name) {
    if (name == "m") {
        return 60'000'000'000;
    }
    for (const Unit& unit : kUnits) {
        if (unit.name == name) {
            return unit.nanos;
        }
    }
    return 0;
}

const Unit& unit_for(std::uint64_t magnitude) {
    for (const Unit& unit : kUnits) {
        if (magnitude >= static_cast<std::uint64_t>(unit.nanos)) {
            return unit;
        }
    }
    return kUnits.back();
}

}  // namespace

std::string to_text(Duration duration) {
    const std::int64_t count = duration.count();
    if (count == 0) {
        return "0s";
    }
    const std::uint64_t magnitude =
        count < 0 ? 0 - static_cast<std::uint64_t>(count) : static_cast<std::uint64_t>(count);
    const Unit& unit = unit_for(magnitude);
    const auto nanos = static_cast<std::uint64_t>(unit.nanos);
    std::string text = count < 0 ? "-" : "";
    text += std::to_string(magnitude / nanos);
    __extension__ using Wide = unsigned __int128;
    const auto thousandths =
        static_cast<unsigned>(static_cast<Wide>(magnitude % nanos) * 1000 / nanos);
    if (thousandths != 0) {
        std::array<char, 8> decimals{};
        std::snprintf(decimals.data(), decimals.size(), ".%03u", thousandths % 1000);
        text += decimals.data();
        text.erase(text.find_last_not_of('0') + 1);
    }
    return text.append(unit.name);
}

Result<Duration> parse_duration(std::string_view text) {
    const auto wrong = [&] {
        return fail(Errc::kInvalid, "'" + std::string(text.substr(0, 40)) +
                                        "' is not a duration like 250ms, 1.5s or 10m");
    };
    __extension__ using Wide = __int128;
    Wide digits = 0;
    Wide scale = 1;
    std::size_t at = 0;
    bool after_point = false;
    for (; at < text.size() && (base::is_digit(text[at]) || (text[at] == '.' && !after_point));
         ++at) {
        if (text[at] == '.') {
            after_point = true;
            continue;
        }
        digits = digits * 10 + (text[at] - '0');
        scale *= after_point ? 10 : 1;
        if (at > 24) {
            return wrong();
        }
    }
    const std::int64_t nanos = unit_nanos(text.substr(at));
    if (at == 0 || !base::is_digit(text[0]) || !base::is_digit(text[at - 1]) || nanos == 0) {
        return wrong();
    }
    const Wide total = digits * nanos / scale;
    if (total > INT64_MAX) {
        return wrong();
    }
    return Duration(static_cast<std::int64_t>(total));
}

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
