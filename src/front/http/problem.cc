#include "http/problem.h"

#include <algorithm>
#include <array>

#include "base/check.h"
#include "wire/http/problem.h"

namespace distkv::http {

using base::Bytes;
using base::ByteView;
using base::Errc;

namespace {

constexpr auto kProblemKinds = std::to_array<ProblemKind>({
    {"malformed-request", 400, "The request is not understood",
     "Nothing happened. The detail says what would be right."},
    {"foreign-origin", 403, "A page of another site may not write",
     "Nothing happened. Browsers say which page asks; only pages of this address may write."},
    {"no-such-path", 404, "There is nothing at this path", "GET / lists what there is."},
    {"no-such-keyspace", 404, "There is no such keyspace",
     "Nothing happened. A keyspace is made before it is used."},
    {"no-such-key", 404, "There is no such key", "It was never written, was removed, or expired."},
    {"wrong-method", 405, "This path has other methods", "The field Allow names them."},
    {"wrong-type", 409, "The key holds no string",
     "Only strings can be read over HTTP; PUT and DELETE replace and remove keys of any type."},
    {"lost-in-failover", 409, "What the session has seen may be lost",
     "Nothing happened. Go on with the token of this answer."},
    {"lowers-protection", 409, "The change would lower the protection of a keyspace",
     "Nothing happened. The detail says how; ?forced=true accepts that."},
    {"condition-failed", 412, "The key is not as the request wants it",
     "Nothing happened. Read it again, and decide anew."},
    {"body-too-long", 413, "The body is too long", "Nothing happened. The detail says the limit."},
    {"target-too-long", 414, "The key or the line around it is too long",
     "Nothing happened. The detail says the limit."},
    {"expectation-unmet", 417, "This expectation cannot be met", "Nothing happened."},
    {"wrong-node", 421, "This node cannot do that", "Nothing happened. Ask another node."},
    {"fields-too-long", 431, "The header fields are too many or too long",
     "Nothing happened. The detail says the limit."},
    {"unreadable", 500, "What is stored cannot be read",
     "Asking again will not help; whoever runs the cluster has to look at it."},
    {"not-understood", 501, "The body comes in an unknown encoding",
     "Nothing happened. Send it as it is, with Content-Length or in chunks."},
    {"nothing-happened", 503, "Nothing happened; it cannot be done now",
     "Ask again after as many seconds as Retry-After says."},
    {"lagging", 503, "The nearest region lags behind what the request wants to see",
     "Nothing happened. Without on_lag=fail another region answers, or the nearest one later."},
    {"unknown-outcome", 503, "It is not known whether the write happened",
     "It may have happened, or may still. Read before you write again, unless twice is as good as "
     "once."},
    {"not-ready", 503, "This node is not ready", "The detail says what it waits for."},
    {"too-many-clients", 503, "This node has as many connections as it may",
     "Nothing happened. Close some, or ask another node."},
    {"unknown-version", 505, "This version of HTTP is not spoken here", "Speak HTTP/1.1."},
    {"no-room", 507, "There is no room for writes", "Nothing happened. Reads and removals go on."},
});
static_assert(kProblemKinds.size() == static_cast<std::size_t>(Problem::kNoRoom) + 1);

HttpReply problem_as(const ProblemKind& kind, ByteView detail) {
    const Bytes type = Bytes(kProblemPath) + Bytes(kind.name);
    wire::ProblemBody body(
        {.type = type, .title = kind.title, .status = kind.status, .detail = detail});
    return {.status = kind.status,
            .fields = {{"Content-Type", Bytes(wire::kProblemContentType)}},
            .body = std::move(body).take() + '\n'};  // For terminals.
}

}  // namespace

std::span<const ProblemKind> problem_kinds() {
    return kProblemKinds;
}

HttpReply http_problem(Problem kind, ByteView detail) {
    HttpReply reply = problem_as(kProblemKinds[static_cast<std::size_t>(kind)], detail);
    if (kind == Problem::kNothingHappened || kind == Problem::kTooManyClients) {
        reply.fields.push_back({"Retry-After", "1"});
    }
    return reply;
}

HttpReply http_problem(const base::Error& error, bool writes) {
    switch (error.code) {
        case Errc::kInvalid:
            return http_problem(Problem::kMalformed, error.detail);
        case Errc::kNotFound:
            return http_problem(Problem::kNoSuchKeyspace, error.detail);
        case Errc::kRetry:
            break;
        case Errc::kRedirect:
            if (!writes) {
                return http_problem(Problem::kLagging, error.detail);
            }
            break;
        case Errc::kUnknown:
            if (writes) {
                return http_problem(Problem::kUnknownOutcome, error.detail);
            }
            break;  // Nothing is lost by reading again.
        case Errc::kFull:
            return http_problem(Problem::kNoRoom, error.detail);
        case Errc::kCorrupt:
            return http_problem(Problem::kUnreadable, error.detail);
    }
    return http_problem(Problem::kNothingHappened, error.detail);
}

HttpReply http_problem(const wire::HttpError& error) {
    const auto* kind = std::ranges::find(kProblemKinds, error.status, &ProblemKind::status);
    CHECK(kind != kProblemKinds.end());
    return problem_as(*kind, error.what);
}

}  // namespace distkv::http
