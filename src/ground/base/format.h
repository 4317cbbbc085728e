// Messages are written with fmt::format. This header lets it print each of our types that has a
// to_string: fmt::format("node {} does not lead partition {}", node, group).
#pragma once

#include <algorithm>
#include <concepts>
#include <string>
#include <type_traits>

#include <fmt/core.h>

namespace distkv::base {

template <class T>
concept HasText = (std::is_class_v<T> || std::is_enum_v<T>) && requires(const T& value) {
    { to_string(value) } -> std::same_as<std::string>;
};

}  // namespace distkv::base

template <distkv::base::HasText T>
struct fmt::formatter<T> {
    constexpr auto parse(format_parse_context& context) { return context.begin(); }
    auto format(const T& value, format_context& context) const {
        const std::string text = to_string(value);
        return std::copy(text.begin(), text.end(), context.out());
    }
};
