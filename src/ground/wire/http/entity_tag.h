// Entity tags: HTTP's names for the versions of a resource (RFC 9110 8.8.3, 13.1).
//     ETag: "v7"     If-Match: "v7", W/"v8"     If-None-Match: *
#pragma once

#include "wire/http.h"

namespace distkv::wire {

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
