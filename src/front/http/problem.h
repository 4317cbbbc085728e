// Errors over HTTP. Each has a kind, whose type is a path at which any node explains it:
//
//     {"type":"/v1/problems/unknown-outcome","title":"The outcome is unknown","status":503,
//      "detail":"..."}
//
// One table (problem.cc) says what the kinds are, for programs, people and the reference.
#pragma once

#include "http/route.h"
#include "wire/http.h"

namespace distkv::http {

enum class Problem : std::uint8_t {
    kSiblings,
    kMalformed,
    kNotLoggedIn,
    kForbidden,
    kForeignOrigin,
    kForeignHost,
    kNoSuchPath,
    kNoSuchKeyspace,
    kNoSuchKey,
    kNoSuchName,
    kNoSuchTransaction,
    kWrongMethod,
    kWrongType,
    kLostInFailover,
    kLowersProtection,
    kConflict,
    kTransactionBusy,
    kLockHeld,
    kFenced,
    kSoldOut,
    kExpired,
    kConditionFailed,
    kBodyTooLong,
    kTargetTooLong,
    kExpectationUnmet,
    kWrongNode,
    kCommandFailed,
    kReplyTooLong,
    kMismatch,
    kTooManyRequests,
    kFieldsTooLong,
    kUnreadable,
    kNotUnderstood,
    kNothingHappened,
    kLagging,
    kUnknownOutcome,
    kNotReady,
    kTooManyClients,
    kVersionUnknown,
    kNoRoom,
};

struct ProblemKind {
    ByteView name;  // The last segment of its type.
    int status;
    ByteView title;
    ByteView advice;  // What it means for the client.
};
std::span<const ProblemKind> problem_kinds();  // In the order of Problem.

inline constexpr ByteView kProblemPath = "/v1/problems/";

// `detail` says what is wrong with this one, and what would be right. `more` has further members
// for the body.
HttpReply http_problem(Problem kind, ByteView detail, const wire::Json::Object& more = {});

// For an error of the cluster (cluster.h says what its errors mean).
HttpReply http_problem(const Error& error, bool writes);

// For a request that the decoder refuses.
HttpReply http_problem(const wire::HttpError& error);

// The answer to a request that ends early. TRY converts an error to one, and words an unknown
// outcome as for a read. So a route that writes must report a failed write itself.
struct HttpRefusal : HttpReply {
    // NOLINTBEGIN(google-explicit-constructor)
    HttpRefusal(HttpReply reply) : HttpReply(std::move(reply)) {}
    HttpRefusal(const Error& error) : HttpReply(http_problem(error, false)) {}
    // NOLINTEND(google-explicit-constructor)
};
template <class T>
using OrProblem = std::expected<T, HttpRefusal>;

// Returns the reply, or else the refusal.
Task<HttpReply> or_problem(Task<OrProblem<HttpReply>> answering);

}  // namespace distkv::http
