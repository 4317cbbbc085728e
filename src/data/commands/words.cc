#include "commands/words.h"

#include <ranges>

#include "wire/resp.h"

namespace distkv::commands {

namespace {

char lower(char letter) {
    return letter >= 'A' && letter <= 'Z' ? static_cast<char>(letter - 'A' + 'a') : letter;
}

}  // namespace

bool says(ByteView word, ByteView name) {
    return std::ranges::equal(word, name, [](char a, char b) { return lower(a) == lower(b); });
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

}  // namespace distkv::commands
