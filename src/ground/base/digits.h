// Numbers from digits, and bytes as digits.
#pragma once

#include <charconv>
#include <cstdint>
#include <optional>

#include "base/bytes.h"

namespace distkv::base {

// Unlike std::isdigit, this does not depend on the locale.
constexpr bool is_digit(char byte) {
    return byte >= '0' && byte <= '9';
}

// Returns nullopt unless all of `text` is a number that fits T. The radix is 10 unless given.
template <class T>
std::optional<T> to_number(ByteView text, auto... radix) {
    T number{};
    const char* const end = text.data() + text.size();
    const auto [stopped, error] = std::from_chars(text.data(), end, number, radix...);
    return error == std::errc() && stopped == end ? std::optional(number) : std::nullopt;
}

// Two digits for each byte, in lower case.
inline std::string hex(ByteView bytes) {
    constexpr ByteView kHexDigits = "0123456789abcdef";
    std::string text;
    for (const char byte : bytes) {
        text += kHexDigits[static_cast<unsigned char>(byte) >> 4U];
        text += kHexDigits[static_cast<unsigned char>(byte) & 15U];
    }
    return text;
}

}  // namespace distkv::base
