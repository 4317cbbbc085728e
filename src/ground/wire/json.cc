#include "wire/json.h"

#include <iterator>
#include <type_traits>

#include <boost/json/basic_parser_impl.hpp>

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

// Takes the events of Boost's parser, and builds the value without a tree of Boost's in between.
struct JsonBuilder {
    using Text = boost::json::string_view;
    using Code = boost::json::error_code;
    // NOLINTBEGIN(readability-identifier-naming): the parser's names.
    static constexpr std::size_t max_array_size = SIZE_MAX;
    static constexpr std::size_t max_object_size = SIZE_MAX;
    static constexpr std::size_t max_string_size = SIZE_MAX;
    static constexpr std::size_t max_key_size = SIZE_MAX;
    // NOLINTEND(readability-identifier-naming)

    std::vector<Json> stack;  // Finished values and keys, until their array or object ends.
    std::string parts;        // Of a string with escapes.

    bool push(Json value) {
        stack.push_back(std::move(value));
        return true;
    }
    bool on_null(Code&) { return push({}); }
    bool on_bool(bool yes, Code&) { return push(yes); }
    bool on_int64(std::int64_t number, Text, Code&) { return push(number); }
    bool on_uint64(std::uint64_t number, Text, Code&) { return push(number); }
    bool on_double(double number, Text, Code&) { return push(number); }
    bool on_string_part(Text text, std::size_t, Code&) {
        parts.append(text.data(), text.size());
        return true;
    }
    bool on_string(Text text, std::size_t size, Code& code) {
        return on_string_part(text, size, code) && push(std::exchange(parts, {}));
    }
    bool on_key_part(Text text, std::size_t size, Code& code) {
        return on_string_part(text, size, code);
    }
    bool on_key(Text text, std::size_t size, Code& code) { return on_string(text, size, code); }
    bool on_array_end(std::size_t size, Code&) {
        const auto first = stack.end() - static_cast<std::ptrdiff_t>(size);
        Json::Array items(std::make_move_iterator(first), std::make_move_iterator(stack.end()));
        stack.erase(first, stack.end());
        return push(std::move(items));
    }
    bool on_object_end(std::size_t size, Code&) {
        Json::Object members;
        for (std::size_t at = stack.size() - 2 * size; at < stack.size(); at += 2) {
            members.emplace_back(*stack[at].text(), std::move(stack[at + 1]));
        }
        stack.resize(stack.size() - 2 * size);
        return push(std::move(members));
    }
    static bool on_document_begin(Code&) { return true; }
    static bool on_document_end(Code&) { return true; }
    static bool on_array_begin(Code&) { return true; }
    static bool on_object_begin(Code&) { return true; }
    static bool on_number_part(Text, Code&) { return true; }
    static bool on_comment_part(Text, Code&) { return true; }
    static bool on_comment(Text, Code&) { return true; }
};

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
    const auto found =
        std::ranges::find(all->rbegin(), all->rend(), name, &Object::value_type::first);
    return found == all->rend() ? nullptr : &found->second;
}

std::string Json::line() const {
    std::string text;
    append_to(text);
    return text;
}

Result<Json> parse_json(std::string_view text) {
    boost::json::error_code error;
    boost::json::basic_parser<JsonBuilder> parser(
        boost::json::parse_options{.max_depth = kDepthMax});
    if (parser.write_some(false, text.data(), text.size(), error) < text.size() && !error) {
        error = boost::json::error::extra_data;
    }
    if (error) {
        return fail(Errc::kInvalid, "invalid JSON: " + error.message());
    }
    return std::move(parser.handler().stack.back());
}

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
