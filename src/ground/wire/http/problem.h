// The body of an HTTP error (RFC 9457): a JSON object that people can read, and that programs tell
// apart by its type.
//
//     {"type":"https://…/unknown-outcome","title":"…","status":503,"detail":"…","request":"…"}
#pragma once

#include <cstdint>

#include "base/bytes.h"

namespace distkv::wire {

inline constexpr base::ByteView kProblemContentType = "application/problem+json";

struct Problem {
    base::ByteView type = "about:blank";  // A URL that is the same for all errors of a kind.
    base::ByteView title;                 // The kind in words. Default: the name of the status.
    int status = 500;
    base::ByteView detail = {};    // Describes this occurrence. Left out if empty.
    base::ByteView instance = {};  // A URL for this occurrence. Left out if empty.
};

class ProblemBody {
public:
    explicit ProblemBody(const Problem& problem);

    // Add extension members, for programs. Use each name once, and none of the standard ones.
    void text(base::ByteView name, base::ByteView value);
    void number(base::ByteView name, std::int64_t value);
    void boolean(base::ByteView name, bool value);

    [[nodiscard]] base::Bytes take() &&;

private:
    void begin_member(base::ByteView name);

    base::Bytes out_;
};

}  // namespace distkv::wire
