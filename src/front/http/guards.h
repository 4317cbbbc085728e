// The headers that guard a write (commands/coordination/guard.h). A route that honours them takes
// kGuardHeaders (schemas.h). All other routes refuse them.
//
//     Idempotency-Key: key           as IDEMPOTENT; the key may stand in quotes
//     X-DistKV-Fence: lock token     as FENCE; it may be repeated
#pragma once

#include <expected>

#include "commands/coordination/guard.h"
#include "http/context.h"

namespace distkv::http {

// Returns the refusal if the request has a guard that the route would ignore.
std::optional<HttpReply> check_guard_headers(const wire::HttpRequest& head, const HttpRoute& route);

// Returns the words that would stand before a command over RESP. They are views of the fields.
Result<std::vector<ByteView>> guard_words(wire::HttpFields fields);

// The caller must be allowed IDEMPOTENT and FENCE with those names. An error is the answer.
OrProblem<commands::Guard> http_guard(const HttpTurn& turn, ByteView keyspace, ByteView command);

// Runs the operations under the guard, which may be empty, and adds the write to the session.
Task<OrProblem<model::Reply>> http_write(service::Service& service, HttpContext& context,
                                         const commands::Guard& guard, std::vector<model::Op> ops,
                                         std::vector<model::Watched> watched = {});

}  // namespace distkv::http
