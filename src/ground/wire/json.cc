#include "wire/json.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <type_traits>

#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>

#include "wire/json_string.h"

namespace distkv::wire {
namespace {

// Boost.JSON would write 1.5 as 1.5E0, which is valid but ugly.
void append_number(std::string& text, double number) {
    std::array<char, 32> digits{};
    const auto [end, error] = std::to_chars(digits.data(), digits.data() + digits.size(), number);
    if (error != std::errc() || !std::isfinite(number)) {
        text += "null";
        return;
    }
    text.append(digits.data(), end);
}

constexpr std::size_t kDepthMax = 32;

Json from(const boost::json::value& value) {
    switch (value.kind()) {
        case boost::json::kind::null:
            return {};
        case boost::json::kind::bool_:
            return value.get_bool();
        case boost::json::kind::int64:
            return value.get_int64();
        case boost::json::kind::uint64:
            return value.get_uint64();
        case boost::json::kind::double_:
            return value.get_double();
        case boost::json::kind::string:
            return std::string(value.get_string().data(), value.get_string().size());
        case boost::json::kind::array: {
            Json::Array items;
            for (const boost::json::value& each : value.get_array()) {
                items.push_back(from(each));
            }
            return items;
        }
        case boost::json::kind::object: {
            Json::Object members;
            for (const auto& each : value.get_object()) {
                members.emplace_back(std::string(each.key().data(), each.key().size()),
                                     from(each.value()));
            }
            return members;
        }
    }
    return {};
}

}  // namespace

void Json::append_to(std::string& text) const {
    std::visit(
        [&text](const auto& value) {
            using T = std::decay_t<decltype(value)>;
            if constexpr (std::is_same_v<T, std::monostate>) {
                text += "null";
            } else if constexpr (std::is_same_v<T, bool>) {
                text += value ? "true" : "false";
            } else if constexpr (std::is_same_v<T, double>) {
                append_number(text, value);
            } else if constexpr (std::is_integral_v<T>) {
                text += std::to_string(value);
            } else if constexpr (std::is_same_v<T, std::string>) {
                append_json_string(text, value);
            } else if constexpr (std::is_same_v<T, Array>) {
                text += '[';
                for (std::size_t i = 0; i < value.size(); ++i) {
                    text += i == 0 ? "" : ",";
                    value[i].append_to(text);
                }
                text += ']';
            } else {
                text += '{';
                for (std::size_t i = 0; i < value.size(); ++i) {
                    text += i == 0 ? "" : ",";
                    append_json_string(text, value[i].first);
                    text += ':';
                    value[i].second.append_to(text);
                }
                text += '}';
            }
        },
        value_);
}

std::optional<std::uint64_t> Json::number() const {
    if (const auto* number = std::get_if<std::uint64_t>(&value_)) {
        return *number;
    }
    const auto* number = std::get_if<std::int64_t>(&value_);
    return number == nullptr || *number < 0 ? std::nullopt
                                            : std::optional(static_cast<std::uint64_t>(*number));
}

std::optional<bool> Json::yes() const {
    const auto* yes = std::get_if<bool>(&value_);
    return yes == nullptr ? std::nullopt : std::optional(*yes);
}

const Json* Json::find(std::string_view name) const {
    const Object* all = members();
    if (all == nullptr) {
        return nullptr;
    }
    const auto found = std::ranges::find(*all, name, &std::pair<std::string, Json>::first);
    return found == all->end() ? nullptr : &found->second;
}

std::string Json::line() const {
    std::string text;
    append_to(text);
    return text;
}

base::Result<Json> parse_json(std::string_view text) {
    boost::json::error_code error;
    const boost::json::value value =
        boost::json::parse(boost::json::string_view(text.data(), text.size()), error, {},
                           boost::json::parse_options{.max_depth = kDepthMax});
    if (error) {
        return base::fail(base::Errc::kInvalid, "this is no JSON: " + error.message());
    }
    return from(value);
}

}  // namespace distkv::wire
