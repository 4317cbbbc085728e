#include "directory/words.h"

#include "base/digits.h"
#include "directory/contents.h"

namespace distkv::directory {
namespace {

bool is_visible(char c) {
    return c > ' ' && c <= '~';
}

}  // namespace

bool is_name(std::string_view text) {
    const auto fits = [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '_' || c == '-' || c == '.';
    };
    return !text.empty() && text.size() <= kNameBytesMax && std::ranges::all_of(text, fits);
}

bool is_label(std::string_view text) {
    return text.size() <= kNameBytesMax &&
           std::ranges::all_of(text, [](char c) { return is_visible(c) || c == ' '; });
}

bool is_endpoint(std::string_view text) {
    const std::size_t colon = text.rfind(':');
    if (text.size() > kEndpointBytesMax || colon == std::string_view::npos || colon == 0 ||
        !std::ranges::all_of(text, is_visible)) {
        return false;
    }
    return base::to_number<std::uint16_t>(text.substr(colon + 1)).value_or(0) != 0;
}

}  // namespace distkv::directory
