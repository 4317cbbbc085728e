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

namespace {

bool is_tag_byte(char byte) {
    const auto value = static_cast<unsigned char>(byte);
    return value > ' ' && value != 0x7f && byte != '"';
}

std::unexpected<Error> no_list() {
    return fail(Errc::kInvalid,
                "expected \"*\" or entity tags in double quotes, with commas between");
}

// Takes the first tag off `rest`. A tag may contain commas, so a list cannot be split at them.
Result<EntityTag> take_tag(ByteView& rest) {
    EntityTag tag{.weak = rest.starts_with("W/")};
    rest.remove_prefix(tag.weak ? 2 : 0);
    const std::size_t end = rest.starts_with('"') ? rest.find('"', 1) : ByteView::npos;
    if (end == ByteView::npos) {
        return no_list();
    }
    tag.opaque = rest.substr(1, end - 1);
    if (!std::ranges::all_of(tag.opaque, is_tag_byte)) {
        return no_list();
    }
    rest.remove_prefix(end + 1);
    return tag;
}

}  // namespace

Bytes to_text(const EntityTag& tag) {
    CHECK(std::ranges::all_of(tag.opaque, is_tag_byte));
    return (tag.weak ? "W/\"" : "\"") + Bytes(tag.opaque) + '"';
}

bool EntityTags::match_strongly(const EntityTag& current) const {
    return any || (!current.weak && std::ranges::find(tags, current) != tags.end());
}

bool EntityTags::match_weakly(const EntityTag& current) const {
    return any || std::ranges::find(tags, current.opaque, &EntityTag::opaque) != tags.end();
}

Result<EntityTags> parse_entity_tags(ByteView list) {
    EntityTags parsed{.any = trimmed(list) == "*"};
    bool separated = true;
    ByteView rest = parsed.any ? ByteView() : trimmed(list);
    while (!rest.empty()) {
        if (rest.starts_with(',')) {
            separated = true;
            rest = trimmed(rest.substr(1));
            continue;
        }
        if (!std::exchange(separated, false)) {
            return no_list();
        }
        if (parsed.tags.size() == base::limits::kHttpEntityTagsMax) {
            return fail(Errc::kInvalid, "at most " +
                                            std::to_string(base::limits::kHttpEntityTagsMax) +
                                            " entity tags are allowed");
        }
        parsed.tags.push_back(TRY(take_tag(rest)));
        rest = trimmed(rest);
    }
    return !parsed.any && parsed.tags.empty() ? Result<EntityTags>(no_list())
                                              : Result<EntityTags>(std::move(parsed));
}

Result<std::optional<EntityTags>> find_entity_tags(HttpFields fields, ByteView name) {
    std::optional<EntityTags> all;
    for (const HttpField& field : fields) {
        if (!same_name(field.name, name)) {
            continue;
        }
        EntityTags tags = TRY(parse_entity_tags(field.value));
        if (!all) {
            all = std::move(tags);
            continue;
        }
        if (all->any || tags.any) {
            return no_list();  // "*" stands alone.
        }
        all->tags.insert(all->tags.end(), tags.tags.begin(), tags.tags.end());
    }
    return all;
}

}  // namespace distkv::wire
