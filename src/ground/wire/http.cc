#include "wire/http.h"

namespace distkv::wire {
namespace {

char lower(char letter) {
    return letter >= 'A' && letter <= 'Z' ? static_cast<char>(letter | 0x20) : letter;
}

bool is_token_char(char byte) {
    const char letter = lower(byte);
    return (letter >= 'a' && letter <= 'z') || (byte >= '0' && byte <= '9') ||
           (byte != '\0' && std::string_view("!#$%&'*+-.^_`|~").contains(byte));
}

struct Reason {
    int status;
    std::string_view text;
};

constexpr Reason kReasons[] = {
    {100, "Continue"},
    {101, "Switching Protocols"},
    {200, "OK"},
    {201, "Created"},
    {202, "Accepted"},
    {204, "No Content"},
    {206, "Partial Content"},
    {301, "Moved Permanently"},
    {303, "See Other"},
    {304, "Not Modified"},
    {307, "Temporary Redirect"},
    {308, "Permanent Redirect"},
    {400, "Bad Request"},
    {401, "Unauthorized"},
    {403, "Forbidden"},
    {404, "Not Found"},
    {405, "Method Not Allowed"},
    {406, "Not Acceptable"},
    {408, "Request Timeout"},
    {409, "Conflict"},
    {410, "Gone"},
    {411, "Length Required"},
    {412, "Precondition Failed"},
    {413, "Content Too Large"},
    {414, "URI Too Long"},
    {415, "Unsupported Media Type"},
    {417, "Expectation Failed"},
    {421, "Misdirected Request"},
    {422, "Unprocessable Content"},
    {425, "Too Early"},
    {428, "Precondition Required"},
    {429, "Too Many Requests"},
    {431, "Request Header Fields Too Large"},
    {500, "Internal Server Error"},
    {501, "Not Implemented"},
    {502, "Bad Gateway"},
    {503, "Service Unavailable"},
    {504, "Gateway Timeout"},
    {505, "HTTP Version Not Supported"},
    {507, "Insufficient Storage"},
};

}  // namespace

bool same_name(ByteView left, ByteView right) {
    return std::ranges::equal(left, right, {}, lower, lower);
}

std::optional<ByteView> find_field(HttpFields fields, ByteView name) {
    for (const HttpField& field : fields) {
        if (same_name(field.name, name)) {
            return field.value;
        }
    }
    return std::nullopt;
}

ByteView take_item(ByteView& list) {
    const std::size_t comma = std::min(list.find(','), list.size());
    const ByteView item = trimmed(list.substr(0, comma));
    list.remove_prefix(std::min(comma + 1, list.size()));
    return item;
}

bool has_item(HttpFields fields, ByteView name, ByteView item) {
    for (const HttpField& field : fields) {
        if (!same_name(field.name, name)) {
            continue;
        }
        for (ByteView list = field.value; !list.empty();) {
            if (same_name(take_item(list), item)) {
                return true;
            }
        }
    }
    return false;
}

bool is_token(ByteView text) {
    return !text.empty() && std::ranges::all_of(text, is_token_char);
}

ByteView trimmed(ByteView text) {
    const std::size_t first = text.find_first_not_of(" \t");
    if (first == ByteView::npos) {
        return {};
    }
    return text.substr(first, text.find_last_not_of(" \t") - first + 1);
}

std::string_view reason_of(int status) {
    const auto* found = std::ranges::find(kReasons, status, &Reason::status);
    return found == std::end(kReasons) ? std::string_view() : found->text;
}

}  // namespace distkv::wire
