// An admin operation is declared once, as a row beside its request and answer (api/regions.h):
//
//     inline constexpr Operation<RegionScope, Changed> kPauseRegion{
//         {"pauseRegion", "POST", "/v1/regions/{region}/pause", Permission::kClusterAdmin, "..."}};
//
// The row is the http::Endpoint that every route has (http/route.h), and the two structs say what
// the route takes and gives. route() makes the server's side of it, and question_for() and
// answer_in() make the client's call. A field of the request travels in the path if that has its
// {name}, in the query if it is in_query(), and otherwise in the JSON body.
#pragma once

#include "access/rights.h"
#include "admin/http_call.h"
#include "http/problem.h"
#include "http/schemas.h"

namespace distkv::admin {

// Nearly every file of admin, and many of its clients, describe JSON.
using http::Choices;
using http::Endpoint;
using http::Field;
using http::Fields;
using http::from_json;
using http::in_query;
using http::inlined;
using http::is_null;
using http::maybe;
using http::Permission;
using http::plain_text;
using http::read_choice;
using http::read_json;
using http::read_object;
using http::schema_of;
using http::to_json;
using http::unknown_name;

template <class Request, class Answer>
struct Operation : Endpoint {};

struct NoFields {
    static Fields fields() { return {}; }
};

struct Changed {
    bool changed = false;
    Fields fields() { return {{"changed", changed, "False if it was so already."}}; }
};

// ---- The server's side

// The context of one request while it is being answered.
struct Call {
    const http::HttpTurn& turn;
    std::optional<http::Problem> problem = {};

    // Fails with a kind of problem that the error's code does not imply.
    std::unexpected<Error> fail(http::Problem kind, std::string detail) {
        problem = kind;
        return base::fail(Errc::kInvalid, std::move(detail));
    }
    // Fails unless the caller may manage the keyspace in the request's field `name` or `keyspace`;
    // without one, all keyspaces. See http::HttpCaller::check_keyspace().
    Result<void> authorize(const Fields& request, std::optional<access::KeyUse> all_keys = {});
    [[nodiscard]] http::HttpReply refusal(const Error& error) const;
};

// Wraps a handler, and turns its error into an HTTP problem. Only routes with binary bodies call
// this directly.
using Respond = std::function<Task<Result<http::HttpReply>>(Call&)>;
http::HttpAnswer answer_by(Respond respond);

// These two are the parts of route() that need not be templates. read_request() refuses unknown and
// repeated members of the body, because a misspelt "keyspace" would otherwise mean all keyspaces.
Result<void> read_request(const Endpoint& endpoint, const http::HttpTurn& turn,
                          const Fields& request);
http::HttpRoute json_route(const Endpoint& endpoint, std::function<Fields()> request,
                           wire::Json (*answer_schema)(), Respond respond);

// `handle` is called as handle(context, request, call), and returns a Task<Result<Answer>>. The
// route keeps a copy of `context`. Each request is read into a copy of `blank`.
template <class Request, class Answer>
http::HttpRoute route(const Operation<Request, Answer>& operation, auto context, auto handle,
                      Request blank = {}) {
    const auto respond = [=](Call& call) -> Task<Result<http::HttpReply>> {
        Request request = blank;
        CO_TRY(read_request(operation, call.turn, request.fields()));
        if (operation.permission == Permission::kKeyspaceAdmin) {
            CO_TRY(call.authorize(request.fields()));
        }
        const Answer answer = CO_TRY(co_await handle(context, request, call));
        co_return http::http_json(to_json(answer));
    };
    return json_route(
        operation, [blank]() mutable { return blank.fields(); }, schema_of<Answer>, respond);
}

// ---- The client's side

HttpQuestion write_request(const Endpoint& endpoint, const Fields& request, std::string at);

// `at` is the HTTP endpoint of a node.
template <class Request, class Answer>
HttpQuestion question_for(const Operation<Request, Answer>& operation,
                          std::type_identity_t<Request> request, std::string at) {
    return write_request(operation, request.fields(), std::move(at));
}

// Fails with kInvalid if the node has refused the request or the answer has another shape, and with
// kRetry for any other status than 200.
Result<void> read_answer(const Endpoint& endpoint, const HttpCallResult& said,
                         const http::Shape& shape, void* answer);

template <class Request, class Answer>
Result<Answer> answer_in(const Operation<Request, Answer>& operation, const HttpCallResult& said) {
    Answer answer{};
    TRY(read_answer(operation, said, http::shape_of<Answer>(), &answer));
    return answer;
}

}  // namespace distkv::admin
