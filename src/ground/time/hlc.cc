#include "time/hlc.h"

namespace distkv::time {
namespace {

constexpr std::string_view kShape = "dddd-dd-ddTdd:dd:dd.ddddddZ";  // d stands for a digit.
constexpr std::string_view kNodePrefix = "@node";

constexpr std::int64_t kMicrosPerSecond = 1'000'000;

std::int64_t number_at(std::string_view text, std::size_t from, std::size_t digits) {
    return *base::to_number<std::int64_t>(text.substr(from, digits));
}

// A decimal in its only form: no sign, no leading zeros.
std::optional<std::uint64_t> parse_decimal(std::string_view text) {
    const bool leading_zero = text.size() > 1 && text[0] == '0';
    return leading_zero ? std::nullopt : base::to_number<std::uint64_t>(text);
}

std::optional<std::int64_t> parse_date(std::string_view text) {
    if (text.size() != kShape.size()) {
        return std::nullopt;
    }
    for (std::size_t i = 0; i < kShape.size(); ++i) {
        if (kShape[i] == 'd' ? !base::is_digit(text[i]) : text[i] != kShape[i]) {
            return std::nullopt;
        }
    }
    const std::chrono::year_month_day day(
        std::chrono::year(static_cast<int>(number_at(text, 0, 4))),
        std::chrono::month(static_cast<unsigned>(number_at(text, 5, 2))),
        std::chrono::day(static_cast<unsigned>(number_at(text, 8, 2))));
    const std::int64_t hour = number_at(text, 11, 2);
    const std::int64_t minute = number_at(text, 14, 2);
    const std::int64_t second = number_at(text, 17, 2);
    if (!day.ok() || hour > 23 || minute > 59 || second > 59) {
        return std::nullopt;
    }
    const std::int64_t days = std::chrono::sys_days(day).time_since_epoch().count();
    const std::int64_t seconds = ((days * 24 + hour) * 60 + minute) * 60 + second;
    return seconds * kMicrosPerSecond + number_at(text, 20, 6);
}

}  // namespace

std::string to_string(WallTime wall) {
    const auto since = std::chrono::floor<std::chrono::microseconds>(wall.time_since_epoch());
    const auto midnight = std::chrono::floor<std::chrono::days>(since);
    const std::chrono::year_month_day day{std::chrono::sys_days(midnight)};
    const std::chrono::hh_mm_ss clock(since - midnight);
    return fmt::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}.{:06}Z", static_cast<int>(day.year()),
                       static_cast<unsigned>(day.month()), static_cast<unsigned>(day.day()),
                       clock.hours().count(), clock.minutes().count(), clock.seconds().count(),
                       clock.subseconds().count());
}

std::string to_string(Hlc hlc) {
    return fmt::format("{}+{}", to_string(hlc.physical()), hlc.counter());
}

std::string to_string(const Stamp& stamp) {
    return to_string(stamp.hlc) + std::string(kNodePrefix) + base::to_string(stamp.node);
}

Result<Hlc> parse_hlc(std::string_view text) {
    const auto wrong = [&] {
        return fail(Errc::kInvalid, "'" + std::string(text.substr(0, 64)) +
                                        "' is not a timestamp like 2026-11-20T10:15:00.123456Z+42");
    };
    const std::size_t plus = text.find('+');
    if (plus == std::string_view::npos) {
        return wrong();
    }
    const std::optional<std::int64_t> micros = parse_date(text.substr(0, plus));
    const std::optional<std::uint64_t> counter = parse_decimal(text.substr(plus + 1));
    if (!micros || !counter) {
        return wrong();
    }
    if (*micros < 0 || static_cast<std::uint64_t>(*micros) > Hlc::kMicrosMax ||
        *counter > Hlc::kCounterMax) {
        return fail(Errc::kInvalid, "timestamp '" + std::string(text) +
                                        "' is out of range: 1970 to 2112, counter to 4095");
    }
    return Hlc{(static_cast<std::uint64_t>(*micros) << Hlc::kCounterBits) | *counter};
}

}  // namespace distkv::time
