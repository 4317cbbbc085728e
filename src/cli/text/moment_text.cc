#include "cli/text/moment_text.h"

#include <chrono>

#include "cli/arguments.h"
#include "time/moment_text.h"

namespace distkv::cli {
namespace {

using base::Result;
using namespace std::chrono_literals;

}  // namespace

Result<time::Interval> parse_moment(std::string_view text) {
    std::size_t sign = text.find("±");
    std::size_t sign_bytes = std::string_view("±").size();
    if (sign == std::string_view::npos) {
        sign = text.find("+-");
        sign_bytes = 2;
    }
    const time::WallTime wall = TRY(time::parse_wall(text.substr(0, sign)));
    if (sign == std::string_view::npos) {
        return time::Interval::exactly(wall);
    }
    const time::Duration epsilon =
        TRY(parse_span(text.substr(sign + sign_bytes), {time::Duration(0), 24h}));
    return time::Interval::around(wall, epsilon);
}

}  // namespace distkv::cli
