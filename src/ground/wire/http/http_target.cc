#include "wire/http/http_target.h"

namespace distkv::wire {
namespace {

constexpr std::string_view kUpperHex = "0123456789ABCDEF";

int hex_value(char byte) {
    if (byte >= '0' && byte <= '9') {
        return byte - '0';
    }
    const char upper = static_cast<char>(byte & ~0x20);
    return upper >= 'A' && upper <= 'F' ? upper - 'A' + 10 : -1;
}

Result<Bytes> decoded(ByteView text, bool plus_is_blank) {
    Bytes out;
    out.reserve(text.size());
    for (std::size_t i = 0; i < text.size(); ++i) {
        if (text[i] != '%') {
            out += plus_is_blank && text[i] == '+' ? ' ' : text[i];
            continue;
        }
        const int high = i + 2 < text.size() ? hex_value(text[i + 1]) : -1;
        const int low = high >= 0 ? hex_value(text[i + 2]) : -1;
        if (low < 0) {
            return fail(Errc::kInvalid,
                        "a '%' in a target must be followed by two hexadecimal digits");
        }
        out += static_cast<char>(high * 16 + low);
        i += 2;
    }
    return out;
}

// RFC 3986 2.3: what never needs to be encoded.
bool is_unreserved(char byte) {
    return (byte >= 'a' && byte <= 'z') || (byte >= 'A' && byte <= 'Z') ||
           (byte >= '0' && byte <= '9') || byte == '-' || byte == '_' || byte == '.' || byte == '~';
}

void append_encoded(Bytes& out, ByteView text) {
    // Clients resolve "/a/../b" before they send it.
    const bool is_dots = text == "." || text == "..";
    for (const char byte : text) {
        if (is_unreserved(byte) && !is_dots) {
            out += byte;
            continue;
        }
        const auto value = static_cast<unsigned char>(byte);
        out += '%';
        out += kUpperHex[value >> 4U];
        out += kUpperHex[value & 15U];
    }
}

// The text before the first `mark`, which is taken off `rest` with it.
ByteView take_until(ByteView& rest, char mark) {
    const std::size_t end = std::min(rest.find(mark), rest.size());
    const ByteView part = rest.substr(0, end);
    rest.remove_prefix(std::min(end + 1, rest.size()));
    return part;
}

Result<ByteView> path_and_query(ByteView target) {
    if (target.starts_with("http://") || target.starts_with("https://")) {
        target.remove_prefix(target.find("//") + 2);
        target.remove_prefix(std::min(target.find_first_of("/?"), target.size()));
        return target.empty() ? ByteView("/") : target;
    }
    if (target == "*") {
        return ByteView("/");
    }
    if (!target.starts_with('/')) {
        return fail(Errc::kInvalid, "a target must begin with '/'");
    }
    return target;
}

bool has_too_many_parts(ByteView target) {
    const auto marks =
        std::ranges::count_if(target, [](char byte) { return byte == '/' || byte == '&'; });
    return std::cmp_greater(marks, base::limits::kHttpTargetPartsMax);
}

}  // namespace

std::optional<ByteView> HttpTarget::find(ByteView name) const {
    const auto found = std::ranges::find(query, name, &Parameter::name);
    return found == query.end() ? std::nullopt : std::optional<ByteView>(found->value);
}

Result<HttpTarget> parse_http_target(ByteView target) {
    if (has_too_many_parts(target)) {
        return fail(
            Errc::kInvalid,
            "a target has at most " + std::to_string(base::limits::kHttpTargetPartsMax) + " parts");
    }
    if (target.contains('#')) {
        return fail(Errc::kInvalid, "a '#' in a target must be written %23");
    }
    ByteView query = TRY(path_and_query(target));
    ByteView path = take_until(query, '?');
    HttpTarget parsed;
    while (path.size() > 1 || (path == "/" && !parsed.segments.empty())) {
        path.remove_prefix(1);
        const ByteView segment = path.substr(0, path.find('/'));
        path.remove_prefix(segment.size());
        parsed.segments.push_back(TRY(decoded(segment, false)));
    }
    while (!query.empty()) {
        ByteView value = take_until(query, '&');
        if (value.empty()) {
            continue;
        }
        const ByteView name = take_until(value, '=');
        auto plain_name = TRY(decoded(name, true));
        auto plain_value = TRY(decoded(value, true));
        parsed.query.push_back({std::move(plain_name), std::move(plain_value)});
    }
    return parsed;
}

void append_path_segment(Bytes& target, ByteView segment) {
    target += '/';
    append_encoded(target, segment);
}

void append_query_parameter(Bytes& target, ByteView name, ByteView value) {
    target += target.contains('?') ? '&' : '?';
    append_encoded(target, name);
    target += '=';
    append_encoded(target, value);
}

}  // namespace distkv::wire
