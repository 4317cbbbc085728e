#include "service/recording.h"

#include <charconv>

namespace distkv::service {

// "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01". A later version may append fields.
std::optional<TraceParent> parse_traceparent(ByteView header) {
    constexpr ByteView kShape = "xx-xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx-xxxxxxxxxxxxxxxx-xx";
    const auto fits = [](char c, char shape) {
        return shape == '-' ? c == '-' : (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f');
    };
    const ByteView known = header.substr(0, kShape.size());
    if (!std::ranges::equal(known, kShape, fits) || header.starts_with("ff") ||
        (header != known && (header.starts_with("00") || header[known.size()] != '-'))) {
        return std::nullopt;
    }
    const auto number = [header](std::size_t from, std::size_t digits) {
        std::uint64_t value = 0;
        std::from_chars(header.data() + from, header.data() + from + digits, value, 16);
        return value;
    };
    const TraceParent parent{.trace = {number(3, 16), number(19, 16)},
                             .span = number(36, 16),
                             .is_sampled = (number(53, 2) & 1U) != 0};
    return parent.trace == TraceId{} || parent.span == 0 ? std::nullopt : std::optional(parent);
}

}  // namespace distkv::service
