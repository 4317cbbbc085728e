// HTTP/1.1 (RFC 9110, 9112) for the JSON interface. This file has the fields and entity tags. The
// rest is in the folder http: http_message.h decodes requests and responses, http_writer.h encodes
// them, and http_target.h reads a path and a query. All are pure: the owner of a connection feeds
// in what it reads, and sends what these write.
#pragma once

#include "base/prelude.h"

namespace distkv::wire {

// One line of a head. Names are as they were sent; compare them with same_name().
struct HttpField {
    ByteView name;
    ByteView value;

    bool operator==(const HttpField&) const = default;
};
using HttpFields = std::span<const HttpField>;

// Why a request is refused, and the status to answer with before closing.
struct HttpError {
    int status = 400;
    std::string what;

    bool operator==(const HttpError&) const = default;
};

// How the client of a request wants to be answered.
struct HttpManner {
    bool keep_alive = true;  // If false, the connection closes after the answer.
    bool is_1_0 = false;     // HTTP/1.0: no chunks, and keep-alive must be announced.
    bool head_only = false;  // HEAD: the head that GET would have had, and no body.

    bool operator==(const HttpManner&) const = default;
};

[[nodiscard]] bool same_name(ByteView left, ByteView right);

// Returns the value of the first field of this name.
[[nodiscard]] std::optional<ByteView> find_field(HttpFields fields, ByteView name);

// Whether a field of this name has this item in its comma-separated list (Connection: close). Case
// does not matter.
[[nodiscard]] bool has_item(HttpFields fields, ByteView name, ByteView item);

// Takes the first item off a list with commas, without blanks around it.
ByteView take_item(ByteView& list);

[[nodiscard]] bool is_token(ByteView text);  // RFC 9110 5.6.2: methods, names of fields.

// Strips blanks and tabs from both ends.
[[nodiscard]] ByteView trimmed(ByteView text);

// "Not Found"; empty for a status that has no name here.
[[nodiscard]] std::string_view reason_of(int status);

// Entity tags: HTTP's names for the versions of a resource (RFC 9110 8.8.3, 13.1).
//     ETag: "v7"     If-Match: "v7", W/"v8"     If-None-Match: *

struct EntityTag {
    ByteView opaque;  // Between the quotes: no quotes, blanks or control characters.
    bool weak = false;

    bool operator==(const EntityTag&) const = default;
};

Bytes to_text(const EntityTag& tag);

// The list of an If-Match or If-None-Match; views of its field.
struct EntityTags {
    bool any = false;  // "*": matches any version, if the resource exists.
    std::vector<EntityTag> tags;

    // If-Match compares strongly: a weak tag is equal to nothing. If-None-Match compares weakly.
    [[nodiscard]] bool match_strongly(const EntityTag& current) const;
    [[nodiscard]] bool match_weakly(const EntityTag& current) const;

    bool operator==(const EntityTags&) const = default;
};

Result<EntityTags> parse_entity_tags(ByteView list);

// Parses all fields of this name as one list. Returns nullopt if there is no such field.
Result<std::optional<EntityTags>> find_entity_tags(HttpFields fields, ByteView name);

}  // namespace distkv::wire
