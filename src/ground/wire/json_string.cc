#include "wire/json_string.h"

#include "base/digits.h"

namespace distkv::wire {
namespace {

constexpr ByteView kReplacement = "\xef\xbf\xbd";  // U+FFFD

struct Character {
    std::size_t bytes;  // How many to step over; never 0.
    bool valid;
};

// What may follow the first byte of a character: Unicode's table 3-7, which leaves out overlong
// forms, surrogates and what is above U+10FFFF.
struct Lead {
    std::size_t followers = 0;
    unsigned char low = 0x80;
    unsigned char high = 0xbf;
};

Lead lead_of(unsigned char byte) {
    if (byte >= 0xc2 && byte <= 0xdf) {
        return {1};
    }
    if (byte >= 0xe0 && byte <= 0xef) {
        return {2, static_cast<unsigned char>(byte == 0xe0 ? 0xa0 : 0x80),
                static_cast<unsigned char>(byte == 0xed ? 0x9f : 0xbf)};
    }
    if (byte >= 0xf0 && byte <= 0xf4) {
        return {3, static_cast<unsigned char>(byte == 0xf0 ? 0x90 : 0x80),
                static_cast<unsigned char>(byte == 0xf4 ? 0x8f : 0xbf)};
    }
    return {};
}

// `text` must begin with a byte above 0x7f.
Character character_at(ByteView text) {
    const Lead lead = lead_of(static_cast<unsigned char>(text[0]));
    std::size_t bytes = 1;
    unsigned char low = lead.low;
    unsigned char high = lead.high;
    while (bytes <= lead.followers && bytes < text.size()) {
        const auto byte = static_cast<unsigned char>(text[bytes]);
        if (byte < low || byte > high) {
            break;
        }
        low = 0x80;
        high = 0xbf;
        ++bytes;
    }
    return {bytes, lead.followers > 0 && bytes == lead.followers + 1};
}

void append_escaped(Bytes& out, char byte) {
    constexpr std::string_view kShort = "\b\f\n\r\t\"\\";
    constexpr std::string_view kLetters = "bfnrt\"\\";
    if (const std::size_t which = kShort.find(byte); which != std::string_view::npos) {
        out += '\\';
        out += kLetters[which];
        return;
    }
    out += "\\u00" + base::hex({&byte, 1});
}

bool is_plain(char byte) {
    const auto value = static_cast<unsigned char>(byte);
    return value >= ' ' && value < 0x7f && byte != '"' && byte != '\\';
}

}  // namespace

bool is_text(ByteView text) {
    while (!text.empty()) {
        const bool ascii = static_cast<unsigned char>(text[0]) < 0x80;
        const Character character = ascii ? Character{1, true} : character_at(text);
        if (!character.valid) {
            return false;
        }
        text.remove_prefix(character.bytes);
    }
    return true;
}

void append_json_string(Bytes& out, ByteView text) {
    out += '"';
    while (!text.empty()) {
        std::size_t plain = 0;
        while (plain < text.size() && is_plain(text[plain])) {
            ++plain;
        }
        out += text.substr(0, plain);
        text.remove_prefix(plain);
        if (text.empty()) {
            break;
        }
        if (static_cast<unsigned char>(text[0]) < 0x80) {
            append_escaped(out, text[0]);
            text.remove_prefix(1);
            continue;
        }
        const Character character = character_at(text);
        out += character.valid ? text.substr(0, character.bytes) : kReplacement;
        text.remove_prefix(character.bytes);
    }
    out += '"';
}

}  // namespace distkv::wire
