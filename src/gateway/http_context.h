// Reads how recent the answer to an HTTP request must be, and adds how recent it is to the answer.
//
//     X-Region               where the client is, and so which region answers
//     X-DistKV-Session       the token of a session: of the last answer, in the next request
//     Consistency            how recent an answer must be (consistency.h), as ?level= says it
//     X-DistKV-Certificate   1: the answer says what it is worth, as ?certificate=true
#pragma once

#include <expected>
#include <optional>

#include "gateway/http_query.h"
#include "gateway/http_route.h"
#include "gateway/service.h"
#include "wire/json.h"

namespace distkv::gateway {

struct HttpContext : model::Context {
    // As in model::SessionToken; nullopt: the session begins with the answer to this request.
    std::optional<std::uint64_t> checked;
};

// The context gets the keyspace's level. An error is the answer to the request.
std::expected<HttpContext, HttpReply> http_context(Service& service, const HttpTurn& turn,
                                                   base::ByteView keyspace);

// Reads what a GET asks for, and sets the level in `context`: the one that the request names, else
// session if it has a token, else the one that `context` had.
base::Result<HttpView> http_read_options(const HttpTurn& turn, time::WallTime now,
                                         model::Context& context);

// Makes `context` that of a write, at the write level that the request names. Returns a target
// with the rest of the query.
base::Result<wire::HttpTarget> http_write_options(const HttpTurn& turn, model::Context& context);

// Records that the client has seen what happened up to `at`.
void note_seen(model::Context& context, time::Hlc at);

// Adds the session token for the client's next request.
void add_session(HttpReply& reply, Service& service, const HttpContext& context);

wire::Json age_of(const model::Certificate& certificate);  // In milliseconds; null: not known.
wire::Json json_of(const model::Certificate& certificate, Service& service,
                   const HttpContext& context);

}  // namespace distkv::gateway
