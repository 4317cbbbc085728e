#include "http/date.h"

#include <string_view>
#include <utility>

namespace distkv::http {
namespace {

constexpr std::string_view kDays = "SunMonTueWedThuFriSat";
constexpr std::string_view kMonths = "JanFebMarAprMayJunJulAugSepOctNovDec";

void append_digits(base::Bytes& out, unsigned number, unsigned digits) {
    out.resize(out.size() + digits);
    for (unsigned i = 1; i <= digits; ++i, number /= 10) {
        out[out.size() - i] = static_cast<char>('0' + (number % 10));
    }
}

}  // namespace

base::Bytes http_date(time::WallTime wall) {
    using std::chrono::days;
    const auto day = std::chrono::floor<days>(wall.time_since_epoch());
    const std::chrono::sys_days date(day);
    const std::chrono::year_month_day parts(date);
    const std::chrono::hh_mm_ss clock(
        std::chrono::floor<std::chrono::seconds>(wall.time_since_epoch() - day));
    const unsigned weekday = std::chrono::weekday(date).c_encoding();
    const unsigned month = static_cast<unsigned>(parts.month()) - 1;

    base::Bytes out(kDays.substr(std::size_t{3} * weekday, 3));
    out += ", ";
    append_digits(out, static_cast<unsigned>(parts.day()), 2);
    out += ' ';
    out += kMonths.substr(std::size_t{3} * month, 3);
    out += ' ';
    append_digits(out, static_cast<unsigned>(static_cast<int>(parts.year())), 4);
    for (const auto& [before, number] :
         {std::pair(' ', clock.hours().count()), std::pair(':', clock.minutes().count()),
          std::pair(':', clock.seconds().count())}) {
        out += before;
        append_digits(out, static_cast<unsigned>(number), 2);
    }
    return out + " GMT";
}

}  // namespace distkv::http
