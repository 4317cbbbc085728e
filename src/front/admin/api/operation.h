// An admin operation is declared once, as a row beside its request and answer (api/regions.h):
//
//     inline constexpr Operation<RegionScope, Changed> kPauseRegion{
//         {"pauseRegion", "POST", "/v1/regions/{region}/pause", Permission::kClusterAdmin, "..."}};
//
// route() makes the HTTP route and its OpenAPI entry of it. question_for() and answer_in() make the
// client's call. A field of the request travels in the path if that has its {name}, in the query if
// it is in_query(), and otherwise in the JSON body.
#pragma once

#include "access/rights.h"
#include "admin/api/fields.h"
#include "admin/http_call.h"
#include "http/problem.h"
#include "http/route.h"

namespace distkv::admin {

using http::Permission;

struct Endpoint {
    std::string_view name;  // See HttpRoute::name.
    std::string_view method;
    std::string_view path;
    Permission permission;
    std::string_view help;
    std::string_view example = {};  // Of the body, if there is one.
    std::size_t body_bytes_max = std::size_t{16} << 10;
};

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

// One request, while it is answered.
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

// Every admin route is made here. Only those with binary bodies call it directly, and they name the
// schemas of their bodies themselves.
using Respond = std::function<Task<Result<http::HttpReply>>(Call&)>;
http::HttpRoute raw_route(const Endpoint& endpoint, Respond respond);

// For route(). Unknown and repeated members are refused: a misspelt "keyspace" would mean all.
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
        co_return http::http_json(to_json(answer).line() + "\n");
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

// Returns kInvalid if the node refuses the request or the answer has another shape, else kRetry.
Result<void> read_answer(const Endpoint& endpoint, const HttpCallResult& said, const Shape& shape,
                         void* answer);

template <class Request, class Answer>
Result<Answer> answer_in(const Operation<Request, Answer>& operation, const HttpCallResult& said) {
    Answer answer{};
    TRY(read_answer(operation, said, shape_of<Answer>(), &answer));
    return answer;
}

}  // namespace distkv::admin
