#include "admin/api/operation.h"

#include "http/caller.h"

namespace distkv::admin {

using http::HttpReply;
using http::HttpRoute;
using http::HttpTurn;
using wire::Json;

namespace {

// The fields of a request, by where they travel.
struct RequestParts {
    RequestParts(const Endpoint& endpoint, const Fields& request) {
        for (const Field& field : request) {
            const bool is_in_path = endpoint.path.contains(fmt::format("{{{}}}", field.name));
            (is_in_path || field.kind == Field::Kind::kQuery ? parameters : body).push_back(field);
        }
    }

    Fields parameters;
    Fields body;
};

std::vector<Bytes> segments_of(const Endpoint& endpoint) {
    return wire::parse_http_target(endpoint.path)->segments;
}

std::string_view name_in_braces(std::string_view segment) {
    return segment.starts_with('{') ? segment.substr(1, segment.size() - 2) : "";
}

std::vector<std::string> field_names(const Fields& fields) {
    return fields | std::views::transform(&Field::name) |
           std::ranges::to<std::vector<std::string>>();
}

// A URL has no types. So "7" or "true" is taken as a string if the field accepts one, and is parsed
// as JSON otherwise.
Result<void> read_parameter(const Field& field, const std::string& text) {
    if (field.shape->read(Json(text), field.value)) {
        return {};
    }
    const auto parsed = wire::parse_json(text);
    return read_object(Json::Object{{std::string(field.name), parsed ? *parsed : Json(text)}},
                       {field});
}

}  // namespace

http::HttpAnswer answer_by(Respond respond) {
    return [respond = std::move(respond)](const HttpTurn& turn) -> Task<HttpReply> {
        Call call{turn};
        Result<HttpReply> reply = co_await respond(call);
        co_return reply ? *std::move(reply) : call.refusal(reply.error());
    };
}

Result<void> Call::authorize(const Fields& request, std::optional<access::KeyUse> all_keys) {
    const Json all = write_object(request);
    const Json* const named = all.find("name") != nullptr ? all.find("name") : all.find("keyspace");
    const std::string* const name = named == nullptr ? nullptr : named->text();
    const Result<void> allowed = turn.caller->check_keyspace(
        name == nullptr ? std::nullopt : std::optional<ByteView>(*name), all_keys);
    return allowed ? allowed : fail(http::Problem::kForbidden, allowed.error().detail);
}

HttpReply Call::refusal(const Error& error) const {
    return problem ? http::http_problem(*problem, error.detail) : http::http_problem(error, false);
}

HttpRoute json_route(const Endpoint& endpoint, std::function<Fields()> request,
                     Json (*answer_schema)(), Respond respond) {
    const RequestParts parts(endpoint, request());
    http::Takes takes{parts.parameters};
    for (Field& field : takes.parameters) {
        field.value = nullptr;  // The route outlives the request that this points into.
    }
    if (!parts.body.empty()) {
        takes.body = [endpoint, request = std::move(request)] {
            return http::object_schema(RequestParts(endpoint, request()).body);
        };
    }
    return {endpoint, std::move(takes), {{200, {answer_schema}}}, answer_by(std::move(respond))};
}

Result<void> read_request(const Endpoint& endpoint, const HttpTurn& turn, const Fields& request) {
    RequestParts parts(endpoint, request);
    const std::vector<Bytes> segments = segments_of(endpoint);
    for (std::size_t i = 0; i < segments.size(); ++i) {
        const auto field =
            std::ranges::find(parts.parameters, name_in_braces(segments[i]), &Field::name);
        if (field != parts.parameters.end()) {
            TRY(read_parameter(*field, turn.target.segments.at(i)));
            parts.parameters.erase(field);
        }
    }
    for (const Field& field : parts.parameters) {
        if (const auto value = turn.target.find(field.name)) {
            TRY(read_parameter(field, std::string(*value)));
        }
    }
    if (parts.body.empty()) {
        return {};
    }
    const Json body = TRY(wire::parse_json(turn.request.body));
    if (endpoint.permission != Permission::kNode) {  // A node of a later release may send more.
        TRY(http::check_members(body, field_names(parts.body)));
    }
    return read_object(body, parts.body);
}

HttpQuestion write_request(const Endpoint& endpoint, const Fields& request, std::string at) {
    const RequestParts parts(endpoint, request);
    const Json parameters = write_object(parts.parameters);
    std::string target;
    for (const Bytes& segment : segments_of(endpoint)) {
        const Json* const value = parameters.find(name_in_braces(segment));
        wire::append_path_segment(target, value == nullptr ? segment : plain_text(*value));
    }
    for (const Field& field : parts.parameters) {
        const Json* const value = parameters.find(field.name);
        if (field.kind == Field::Kind::kQuery && value != nullptr) {
            wire::append_query_parameter(target, field.name, plain_text(*value));
        }
    }
    return {.endpoint = std::move(at),
            .method = std::string(endpoint.method),
            .target = std::move(target),
            .body = parts.body.empty() ? "" : write_object(parts.body).line(),
            .is_json = !parts.body.empty()};
}

Result<void> read_answer(const Endpoint& endpoint, const HttpCallResult& said,
                         const http::Shape& shape, void* answer) {
    if (said.status != 200) {
        return fail(said.status / 100 == 4 ? Errc::kInvalid : Errc::kRetry, said.problem());
    }
    const Result<Json> json = wire::parse_json(said.body);
    const Result<void> read = json ? shape.read(*json, answer) : std::unexpected(json.error());
    return read ? read
                : fail(Errc::kInvalid, "unexpected answer to {} {}: {}", endpoint.method,
                       endpoint.path, read.error().detail);
}

}  // namespace distkv::admin
