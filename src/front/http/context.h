// Reads how recent the answer to an HTTP request must be, and adds how recent it is to the answer.
//
//     X-Region               where the client is, and so which region answers
//     X-DistKV-Session       the token of a session: of the last answer, in the next request
//     Consistency            how recent an answer must be (consistency.h), as ?level= says it
//     X-DistKV-Certificate   1: the answer says what it is worth, as ?certificate=true
#pragma once

#include "http/problem.h"
#include "http/query.h"
#include "http/route.h"
#include "service/service.h"
#include "wire/json.h"

namespace distkv::http {

// For HttpRoute::headers: those that a route with a context takes, followed by `more`.
std::vector<ByteView> context_headers(std::vector<ByteView> more = {});

struct HttpContext : model::Context {
    std::unique_ptr<model::SessionToken> at_stake;  // Owns `session`, which must not move.
    std::string keyspace_name;
    bool has_token = false;  // Else the session begins with the answer to this request.
};

// The context gets the keyspace's level. An error is the answer to the request. The caller must be
// allowed `command`, which is what the request would be over RESP (HttpCaller::check_command).
OrProblem<HttpContext> http_context(service::Service& service, const HttpTurn& turn,
                                    ByteView keyspace, std::initializer_list<ByteView> command);

// Returns the answer if the session must hear of a loss, and counts it as told
// (model/session_token.h). A query for versions carries no session, so its caller asks again
// afterwards.
std::optional<HttpReply> http_loss(service::Service& service, HttpContext& context);

// Returns the answer to a request that the cluster has failed.
HttpReply http_failure(service::Service& service, HttpContext& context, const Error& error,
                       bool writes);

// Reads what a GET asks for, and sets the level in `context`: the one that the request names, else
// its user's, else the one that `context` had, which a token raises to at least session.
Result<HttpView> http_read_options(const HttpTurn& turn, WallTime now, model::Context& context);

// Only sets the level, in the same way. `said` is what the query names.
Result<service::Consistency> http_read_level(const HttpTurn& turn, service::Consistency said,
                                             model::Context& context);

// Makes `context` that of a write, at the write level that the request names. Returns whether it
// asks for a certificate.
Result<bool> http_write_options(const HttpTurn& turn, model::Context& context);

// Records that the client has seen what happened up to `at`.
void note_seen(HttpContext& context, Hlc at);

// Adds the session token for the client's next request, unless the reply has it.
void add_session(HttpReply& reply, service::Service& service, const HttpContext& context);

wire::Json age_of(const model::Certificate& certificate);  // In milliseconds; null: not known.
wire::Json json_of(const model::Certificate& certificate, service::Service& service,
                   const HttpContext& context);

}  // namespace distkv::http
