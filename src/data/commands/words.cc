#include "commands/words.h"

#include <limits>
#include <system_error>

#include "wire/resp.h"

namespace distkv::commands {

namespace {

char lower(char letter) {
    return letter >= 'A' && letter <= 'Z' ? static_cast<char>(letter - 'A' + 'a') : letter;
}

// Redis reads and writes through a buffer of that size.
constexpr std::size_t kBufferBytes = std::size_t{5} * 1024;
constexpr int kDigits = 17;
static_assert(std::numeric_limits<long double>::max_exponent10 + kDigits + 3 < kBufferBytes,
              "the largest number can be printed");

// Parses a text that has no sign, with from_chars.
std::optional<long double> parse_magnitude(ByteView digits) {
    auto format = std::chars_format::general;
    if (digits.starts_with("0x") || digits.starts_with("0X")) {
        digits.remove_prefix(2);
        format = std::chars_format::hex;
        if (digits.find_first_of("0123456789abcdefABCDEF.") != 0) {
            return std::nullopt;
        }
    }
    if (digits.starts_with('-')) {  // A second sign.
        return std::nullopt;
    }
    long double number = 0;
    const char* const end = digits.data() + digits.size();
    const auto [stop, problem] = std::from_chars(digits.data(), end, number, format);
    if (problem != std::errc{} || stop != end || std::isnan(number)) {
        return std::nullopt;
    }
    return number;
}

}  // namespace

bool says(ByteView word, ByteView name) {
    return std::ranges::equal(word, name, [](char a, char b) { return lower(a) == lower(b); });
}

bool has_word(std::span<const ByteView> words, ByteView name) {
    return std::ranges::any_of(words, [name](ByteView word) { return says(word, name); });
}

bool is_among(ByteView name, ByteView names) {
    return std::ranges::any_of(std::views::split(names, ' '),
                               [name](auto one) { return ByteView(one) == name; });
}

std::string upper_case(ByteView word) {
    std::string capitals(word);
    for (char& each : capitals) {
        each = each >= 'a' && each <= 'z' ? static_cast<char>(each - 'a' + 'A') : each;
    }
    return capitals;
}

std::string lower_case(ByteView word) {
    std::string text(word);
    std::ranges::transform(text, text.begin(), lower);
    return text;
}

Result<std::int64_t> integer_in(ByteView word) {
    const auto number = wire::parse_resp_integer(word);
    if (!number) {
        return refuse(kNotAnInteger);
    }
    return *number;
}

std::string in_quotes(ByteView word) {
    constexpr std::size_t kShownMax = 128;  // As Redis.
    return "'" + std::string(word.substr(0, kShownMax)) + "'";
}

std::optional<long double> parse_real(ByteView text) {
    if (text.size() >= kBufferBytes) {
        return std::nullopt;
    }
    const bool negative = text.starts_with('-');
    if (negative || text.starts_with('+')) {
        text.remove_prefix(1);
    }
    const auto magnitude = parse_magnitude(text);
    return magnitude && negative ? -*magnitude : magnitude;
}

Bytes print_real(long double number) {
    CHECK(std::isfinite(number));
    std::array<char, kBufferBytes> buffer;
    const auto [end, problem] = std::to_chars(buffer.data(), buffer.data() + buffer.size(), number,
                                              std::chars_format::fixed, kDigits);
    CHECK(problem == std::errc{});
    Bytes text(buffer.data(), end);
    text.erase(text.find_last_not_of('0') + 1);
    if (text.ends_with('.')) {
        text.pop_back();
    }
    return text == "-0" ? "0" : text;
}

}  // namespace distkv::commands
