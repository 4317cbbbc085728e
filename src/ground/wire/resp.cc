#include "wire/resp.h"

namespace distkv::wire {

std::optional<std::int64_t> parse_resp_integer(ByteView text) {
    const bool negative = text.starts_with('-');
    const ByteView digits = text.substr(negative ? 1 : 0);
    if (digits.empty() || (digits.starts_with('0') && text.size() > 1)) {
        return std::nullopt;
    }
    std::int64_t value = 0;
    const char* end = text.data() + text.size();
    const auto [stopped, error] = std::from_chars(text.data(), end, value);
    if (error != std::errc() || stopped != end) {
        return std::nullopt;
    }
    return value;
}

}  // namespace distkv::wire
