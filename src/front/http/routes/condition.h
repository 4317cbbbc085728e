// The precondition of a request (RFC 9110 13). The key's version must be one of those in If-Match,
// and none of those in If-None-Match; "*" matches any version. The tag of a version is its text:
// "2026-11-20T10:15:00.123456Z+42@2.1".
#pragma once

#include "model/op.h"
#include "wire/http.h"

namespace distkv::http {

struct HttpCondition {
    std::optional<wire::EntityTags> match;  // Both are views of the request's fields.
    std::optional<wire::EntityTags> none_match;

    [[nodiscard]] bool is_empty() const { return !match && !none_match; }

    enum class Verdict : std::uint8_t { kHolds, kNoMatch, kMatches };
    // The version 0@0.0 means that the key does not exist.
    [[nodiscard]] Verdict judge(const model::Version& now) const;
};

Result<HttpCondition> http_condition(wire::HttpFields fields);

}  // namespace distkv::http
