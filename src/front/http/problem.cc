#include "http/problem.h"

#include "wire/json.h"

namespace distkv::http {

namespace {

constexpr auto kProblemKinds = std::to_array<ProblemKind>({
    {"siblings", 300, "The key has several concurrent values",
     "GET /v1/siblings/{keyspace}/{key} returns them, and PUT there replaces them."},
    {"malformed-request", 400, "The request is malformed",
     "The request had no effect. The detail says what is wrong."},
    {"not-logged-in", 401, "The credentials are missing or wrong",
     "The request had no effect. Send Authorization: Basic, or Bearer with a token from "
     "POST /v1/login."},
    {"forbidden", 403, "The user may not do this",
     "The request had no effect. The detail names the right that is missing; ACL SETUSER gives "
     "it."},
    {"foreign-origin", 403, "Cross-origin writes are forbidden",
     "The request had no effect. A browser may write only from a page that this address served."},
    {"foreign-host", 403, "This node does not have that name",
     "The request had no effect. Without a password, a node answers only to its own names, so that "
     "no web site can pose as it."},
    {"no-such-path", 404, "The path does not exist", "GET / lists all paths."},
    {"no-such-keyspace", 404, "The keyspace does not exist",
     "The request had no effect. Create the keyspace first."},
    {"no-such-key", 404, "The key does not exist",
     "It was never written, was deleted, or has expired."},
    {"no-such-name", 404, "Nothing has that name",
     "There is no such lock, stock, reservation, sequence, saga or idempotency key, or no longer."},
    {"no-such-transaction", 404, "The transaction is not open",
     "It has committed, failed, been rolled back or been idle for too long, or its node has "
     "restarted. This does not tell the outcome of an earlier commit."},
    {"wrong-method", 405, "The method is not allowed for this path",
     "The Allow header lists the methods that are."},
    {"wrong-type", 409, "The key holds a value of another type",
     "GET reads only strings; POST /v1/commands/{keyspace} reaches all types."},
    {"lost-in-failover", 409, "A failover may have lost writes that this session has seen",
     "The request had no effect. Continue with the session token of this response or, in a feed, "
     "from its cursor."},
    {"lowers-protection", 409, "The change would lower protection, or lose writes",
     "The request had no effect. The detail says how; ?forced=true makes the change anyway."},
    {"conflict", 409, "Another request came first",
     "The request had no effect. If it was part of a transaction, begin that again."},
    {"transaction-busy", 409, "The transaction is serving another request",
     "The request had no effect. Send the requests of a transaction one after the other."},
    {"lock-held", 409, "Another holds the lock", "The request had no effect. Try again later."},
    {"fenced", 409, "The fencing token is stale",
     "The request had no effect. The lock has expired or has another holder; take it again."},
    {"sold-out", 409, "The stock has too few free units",
     "Nothing was reserved. Units become free when a reservation is cancelled or expires."},
    {"expired", 409, "The reservation has expired", "Nothing was sold. Reserve again."},
    {"condition-failed", 412, "The precondition failed",
     "The request had no effect. Read the key again, and retry with its current version."},
    {"body-too-long", 413, "The body is too long",
     "The request had no effect. The detail gives the limit."},
    {"target-too-long", 414, "The key or the request line is too long",
     "The request had no effect. The detail gives the limit."},
    {"expectation-unmet", 417, "This expectation cannot be met", "The request had no effect."},
    {"wrong-node", 421, "This node cannot handle the request",
     "The request had no effect. Send it to another node."},
    {"command-failed", 422, "The command failed",
     "The detail is its error, as in Redis. A script keeps what it wrote before the error."},
    {"reply-too-long", 422, "The replies are too long for one answer",
     "The commands may have taken effect. Ask for less at a time, or use RESP."},
    {"mismatch", 422, "The key or id was used for another request",
     "The request had no effect. Repeat the first request exactly, or use a new key."},
    {"too-many-requests", 429, "The user has exceeded its requests a second",
     "The request had no effect. Retry after the seconds in Retry-After."},
    {"fields-too-long", 431, "The headers are too many or too long",
     "The request had no effect. The detail gives the limit."},
    {"unreadable", 500, "The stored data is corrupt",
     "A retry will not help; an operator has to investigate."},
    {"not-understood", 501, "The transfer encoding is not supported",
     "The request had no effect. Send the body with Content-Length, or chunked."},
    {"nothing-happened", 503, "The service is temporarily unavailable",
     "The request had no effect. Retry after the seconds in Retry-After."},
    {"lagging", 503, "The nearest region lags too far for this consistency level",
     "The request had no effect. Retry later, or drop on_lag=fail to let another region answer."},
    {"unknown-outcome", 503, "The outcome of the write is unknown",
     "It may have been applied, or may still be. Read before you retry, unless the write is "
     "idempotent."},
    {"not-ready", 503, "This node is not ready", "The detail says what it waits for."},
    {"too-many-clients", 503, "This node has reached its connection limit",
     "The request had no effect. Close some connections, or use another node."},
    {"unknown-version", 505, "This HTTP version is not supported", "Use HTTP/1.1."},
    {"no-room", 507, "The disk is full, or the memory limit is reached",
     "The request had no effect. Reads and deletes still work."},
});
static_assert(kProblemKinds.size() == static_cast<std::size_t>(Problem::kNoRoom) + 1);

HttpReply problem_as(const ProblemKind& kind, ByteView detail,
                     const wire::Json::Object& more = {}) {
    wire::Json::Object body{{"type", Bytes(kProblemPath) + Bytes(kind.name)},
                            {"title", Bytes(kind.title)},
                            {"status", std::int64_t{kind.status}}};
    if (!detail.empty()) {
        body.emplace_back("detail", Bytes(detail));
    }
    body.append_range(more);
    return {.status = kind.status,
            .fields = {{"Content-Type", "application/problem+json"}},
            .body = wire::Json(std::move(body)).line() + '\n'};  // For terminals.
}

// A refusal that is not the request's fault begins with its code word of RESP.
Problem kind_of_refusal(ByteView detail) {
    return detail.starts_with("PINNED ")     ? Problem::kWrongNode
           : detail.starts_with("OUTDATED ") ? Problem::kNotReady
           : detail.starts_with("TRYAGAIN ") ? Problem::kNothingHappened
                                             : Problem::kMalformed;
}

}  // namespace

std::span<const ProblemKind> problem_kinds() {
    return kProblemKinds;
}

HttpReply http_problem(Problem kind, ByteView detail, const wire::Json::Object& more) {
    HttpReply reply = problem_as(kProblemKinds[std::to_underlying(kind)], detail, more);
    if (kind == Problem::kNothingHappened || kind == Problem::kTooManyClients) {
        reply.fields.push_back({"Retry-After", "1"});
    }
    return reply;
}

HttpReply http_problem(const Error& error, bool writes) {
    switch (error.code) {
        case Errc::kInvalid:
        case Errc::kOrphaned:
        case Errc::kSessionLost:
            return http_problem(kind_of_refusal(error.detail), error.detail);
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

Task<HttpReply> or_problem(Task<OrProblem<HttpReply>> answering) {
    OrProblem<HttpReply> reply = co_await std::move(answering);
    co_return reply ? *std::move(reply) : HttpReply(std::move(reply).error());
}

}  // namespace distkv::http
