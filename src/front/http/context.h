// Reads how recent the answer to an HTTP request must be, and adds how recent it is to the answer.
//
//     X-Region               where the client is, and so which region answers
//     X-DistKV-Session       the token of a session: of the last answer, in the next request
//     Consistency            how recent an answer must be (consistency.h), as ?level= says it
//     X-DistKV-Certificate   1: the answer says how recent it is, as ?certificate=true
#pragma once

#include "http/problem.h"
#include "http/schemas.h"
#include "model/op.h"
#include "service/consistency.h"
#include "service/service.h"
#include "wire/http/http_target.h"
#include "wire/json.h"

namespace distkv::http {

// ---- The query of a URL. The table of routes has refused unknown and repeated parameters.

// For a PUT: ?ttl=1.5 (seconds) or ?ttl_ms=1500. Without either, the key does not expire.
Result<model::Lifetime> http_ttl(const wire::HttpTarget& target);

// For a GET: how recent the answer must be (consistency.h); ?as_of=MOMENT (time/text.h).
// ?history=true asks for the versions of the key, up to `as_of`, at most `limit`.
struct HttpView {
    service::Consistency consistency;
    std::optional<Hlc> as_of;
    std::uint64_t versions_max = 0;  // 0: the value alone.
    bool certificate = false;        // ?certificate=true: the answer says how recent it is.
};
Result<HttpView> http_view(const wire::HttpTarget& target, WallTime now);

// Returns what ?level=, ?max_staleness=, ?on_lag= and ?write_level= say.
Result<service::Consistency> http_consistency(const wire::HttpTarget& target);

// Returns whether the parameter is "true". It may also be "false", or missing.
Result<bool> http_flag(const wire::HttpTarget& target, ByteView name);

// Returns nullopt if the parameter is missing.
struct HttpRange {
    std::uint64_t min = 0;
    std::uint64_t max = UINT64_MAX;
};
Result<std::optional<std::uint64_t>> http_number(const wire::HttpTarget& target, ByteView name,
                                                 HttpRange range);

// ---- The context of a request

struct HttpContext : model::Context {
    std::unique_ptr<model::SessionToken> at_stake;  // Owns `session`, which must not move.
    std::string keyspace_name;
    bool has_token = false;  // Else the session begins with the answer to this request.
};

// The context gets the keyspace's level. An error is the answer to the request. The caller must be
// allowed `command`, which is what the request would be over RESP (HttpCaller::check_command).
OrProblem<HttpContext> http_context(service::Service& service, const HttpTurn& turn,
                                    ByteView keyspace, std::initializer_list<ByteView> command);

// If a failover has lost something that the session has seen, returns the answer that reports it,
// and moves the session past the loss (model/session_token.h). A query for a key's versions carries
// no session to the partition, so its caller checks again afterwards.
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
