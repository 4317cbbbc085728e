#include "wire/base64.h"

namespace distkv::wire {

namespace {

constexpr std::string_view kBase64Letters =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

}  // namespace

std::string to_base64(ByteView bytes) {
    std::string text;
    text.reserve((bytes.size() + 2) / 3 * 4);
    for (std::size_t from = 0; from < bytes.size(); from += 3) {
        const ByteView three = bytes.substr(from, 3);
        std::uint32_t bits = 0;
        for (std::size_t i = 0; i < 3; ++i) {
            bits = bits << 8U | (i < three.size() ? static_cast<std::uint8_t>(three[i]) : 0U);
        }
        for (std::size_t i = 0; i < 4; ++i) {
            text += i <= three.size() ? kBase64Letters[bits >> (18 - 6 * i) & 63U] : '=';
        }
    }
    return text;
}

std::optional<Bytes> from_base64(ByteView text) {
    Bytes bytes;
    std::size_t bits = 0;
    std::size_t count = 0;
    for (const char letter : text.substr(0, text.find('='))) {
        bits = bits << 6U | (kBase64Letters.find(letter) & 63U);
        count += 6;
        if (count >= 8) {
            count -= 8;
            bytes += static_cast<char>(bits >> count);
        }
    }
    return to_base64(bytes) == text ? std::optional(std::move(bytes)) : std::nullopt;
}

}  // namespace distkv::wire
