// Parses the target of an HTTP request: "/v1/keys/a%2Fb?level=eventual" is the segments "v1",
// "keys", "a/b" and the parameter "level" = "eventual". Keys may hold any bytes, written as %XX: a
// slash inside a segment is %2F, and "." and ".." have no special meaning.
#pragma once

#include "base/prelude.h"

namespace distkv::wire {

struct HttpTarget {
    struct Parameter {
        Bytes name;
        Bytes value;  // Empty, too, where there is no '='.

        bool operator==(const Parameter&) const = default;
    };

    std::vector<Bytes> segments;  // None for "/"; one more, empty, when a '/' is last.
    std::vector<Parameter> query;

    // The first parameter of this name.
    [[nodiscard]] std::optional<ByteView> find(ByteView name) const;

    bool operator==(const HttpTarget&) const = default;
};

// Accepts a path, a whole URL as proxies send it (the host is ignored), or "*". A plus means a
// blank in a query, as in forms, but not in a path. Fails with kInvalid on any other form, on a '%'
// without two hexadecimal digits after it, and on too many parts.
Result<HttpTarget> parse_http_target(ByteView target);

// Appends "/" and the segment, or "?" or "&" and the parameter. Bytes that could be misunderstood
// are encoded as %XX.
void append_path_segment(Bytes& target, ByteView segment);
void append_query_parameter(Bytes& target, ByteView name, ByteView value);

}  // namespace distkv::wire
