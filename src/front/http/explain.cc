#include "http/explain.h"

#include "http/problem.h"
#include "http/query.h"

namespace distkv::http {

namespace {

std::optional<service::TraceParent> parent_of(const service::Service& service,
                                              const HttpTurn& turn) {
    const auto header = service.exports_traces()
                            ? wire::find_field(turn.request.fields, "traceparent")
                            : std::nullopt;
    return header ? service::parse_traceparent(*header) : std::nullopt;
}

// A JSON answer is an object on one line. Any other body gives way.
void add_explanation(HttpReply& reply, const wire::Json& explanation) {
    const auto type = std::ranges::find(reply.fields, "Content-Type", &HttpReply::Field::name);
    if (type != reply.fields.end() && type->value.ends_with("json")) {
        reply.body.resize(reply.body.rfind('}'));
        reply.body += ',';
    } else {
        std::erase_if(reply.fields, [](const auto& field) {
            return field.name == "Content-Type" || field.name == "ETag";
        });
        reply.fields.push_back({"Content-Type", "application/json"});
        reply.status = reply.status == 201 ? 201 : 200;
        reply.body = "{";
    }
    reply.body += "\"explanation\":" + explanation.line() + "}\n";
}

// A missing key is an answer like any other.
std::optional<std::string> error_in(const HttpReply& reply) {
    if (reply.status < 400 || reply.status == 404) {
        return std::nullopt;
    }
    const wire::Json problem = wire::parse_json(reply.body).value_or(wire::Json());
    const wire::Json* const detail = problem.find("detail");
    return detail != nullptr && detail->text() != nullptr ? *detail->text()
                                                          : std::to_string(reply.status);
}

}  // namespace

bool is_recorded(const service::Service& service, const HttpTurn& turn, const HttpRoute& route) {
    return turn.target.find("explain").value_or("false") != "false" ||
           (parent_of(service, turn) &&
            std::ranges::find(route.query, "explain") != route.query.end());
}

Task<HttpReply> answer_recorded(service::Service& service, HttpTurn turn, const HttpRoute& route) {
    const Result<bool> is_asked_for = http_flag(turn.target, "explain");
    if (!is_asked_for) {
        co_return http_problem(is_asked_for.error(), false);
    }
    service::Recording recording{.began = service.world().pass_began(),
                                 .is_asked_for = *is_asked_for,
                                 .cache = service::ClientCache::kNone,
                                 .parent = parent_of(service, turn)};
    turn.explanation = &recording.how;
    HttpReply reply = co_await route.answer(turn);
    recording.error = error_in(reply);
    const service::Told told = service.explain(std::move(recording));
    if (*is_asked_for) {
        add_explanation(reply, told.json);
    }
    co_return reply;
}

}  // namespace distkv::http
