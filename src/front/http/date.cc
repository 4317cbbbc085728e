#include "http/date.h"

namespace distkv::http {
Bytes http_date(WallTime wall) {
    using std::chrono::days;
    const auto day = std::chrono::floor<days>(wall.time_since_epoch());
    const std::chrono::sys_days date(day);
    const std::chrono::year_month_day parts(date);
    const std::chrono::hh_mm_ss clock(
        std::chrono::floor<std::chrono::seconds>(wall.time_since_epoch() - day));
    const unsigned weekday = std::chrono::weekday(date).c_encoding();
    const unsigned month = static_cast<unsigned>(parts.month()) - 1;

    constexpr std::string_view kDays = "SunMonTueWedThuFriSat";
    constexpr std::string_view kMonths = "JanFebMarAprMayJunJulAugSepOctNovDec";
    return fmt::format("{}, {:02} {} {:04} {:02}:{:02}:{:02} GMT",
                       kDays.substr(std::size_t{3} * weekday, 3),
                       static_cast<unsigned>(parts.day()),
                       kMonths.substr(std::size_t{3} * month, 3), static_cast<int>(parts.year()),
                       clock.hours().count(), clock.minutes().count(), clock.seconds().count());
}

}  // namespace distkv::http
