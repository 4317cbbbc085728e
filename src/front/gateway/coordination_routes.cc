#include <iterator>

#include "commands/words.h"
#include "gateway/commands_route.h"
#include "gateway/coordination_calls.h"
#include "http/fields.h"
#include "http/guards.h"
#include "wire/http.h"

namespace distkv::gateway {

using http::HttpReply;
using http::HttpTurn;
using wire::Json;
using wire::RespValue;

namespace {

using CallArgument = CoordinationCall::Argument;

std::vector<Bytes> names_at(const CoordinationCall& call, CallArgument::Location location) {
    std::vector<Bytes> names;
    for (const CallArgument& each : call.arguments()) {
        if (!each.name.empty() && each.location == location) {
            names.emplace_back(each.name);
        }
    }
    return names;
}

// [{"command":["INCR","a"],"undo":["DECR","a"]}] becomes STEP 2 INCR a UNDO 2 DECR a.
Result<void> add_saga_steps(const Json& steps, std::vector<Bytes>& words) {
    const Error misshapen{
        Errc::kInvalid,
        R"(steps must be a list like [{"command":["INCR","a"],"undo":["DECR","a"]}])"};
    if (steps.items() == nullptr || steps.items()->empty()) {
        return std::unexpected(misshapen);
    }
    for (const Json& step : *steps.items()) {
        if (step.find("command") == nullptr) {
            return std::unexpected(misshapen);
        }
        TRY(http::check_members(step, {"command", "undo"}));
        for (const auto& [member, keyword] : {std::pair("command", "STEP"), {"undo", "UNDO"}}) {
            if (const Json* const command = step.find(member)) {
                const std::string where =
                    fmt::format("steps[{}].{}", &step - steps.items()->data(), member);
                const std::vector<Bytes> its = TRY(words_in(*command, where));
                words.insert(words.end(), {keyword, std::to_string(its.size())});
                words.insert(words.end(), its.begin(), its.end());
            }
        }
    }
    return {};
}

Result<void> add_events(const Json& events, std::vector<Bytes>& words) {
    const Error misshapen{Errc::kInvalid,
                          R"(events must be a list like [{"id":"a","type":"paid","data":"5"}])"};
    if (events.items() == nullptr || events.items()->empty()) {
        return std::unexpected(misshapen);
    }
    for (const Json& event : *events.items()) {
        for (const char* const name : {"id", "type", "data"}) {
            if (event.find(name) == nullptr) {
                return std::unexpected(misshapen);
            }
            words.push_back(
                TRY(word_in(*event.find(name),
                            fmt::format("events[{}].{}", &event - events.items()->data(), name))));
        }
        TRY(http::check_members(event, {"id", "type", "data"}));
    }
    return {};
}

Result<void> add_value(const std::string& name, const Json& value, std::vector<Bytes>& words) {
    if (name == "steps") {
        return add_saga_steps(value, words);
    }
    if (name == "events") {
        return add_events(value, words);
    }
    Result<Bytes> word = word_in(value, name);
    if (is_integer_argument(name) && !base::to_number<std::int64_t>(word.value_or(""))) {
        return fail(Errc::kInvalid, name + " must be an integer");
    }
    words.push_back(TRY(std::move(word)));
    return {};
}

// Returns all values that the request gives, by name.
Result<Json> values_in(const CoordinationCall& call, const HttpTurn& turn) {
    Json::Object values;
    if (const auto members = names_at(call, CallArgument::Location::kBody); !members.empty()) {
        const Json body = TRY(wire::parse_json(turn.request.body));
        TRY(http::check_members(body, members));
        values = *body.members();
    }
    if (!names_at(call, CallArgument::Location::kIfMatch).empty()) {
        const auto match = wire::find_entity_tags(turn.request.fields, "If-Match");
        if (!match || (*match && ((*match)->tags.size() != 1 || (*match)->tags[0].weak))) {
            return fail(Errc::kInvalid, R"(If-Match must be one version in quotes: "7")");
        }
        if (*match) {
            values.emplace_back("If-Match", (*match)->tags[0].opaque);
        }
    }
    for (const wire::HttpTarget::Parameter& each : turn.target.query) {
        values.emplace_back(each.name, each.value);
    }
    const std::vector<Bytes> segments = wire::parse_http_target(call.path)->segments;
    for (std::size_t i = 0; i < segments.size(); ++i) {
        if (segments[i].starts_with('{')) {
            values.emplace_back(segments[i].substr(1, segments[i].size() - 2),
                                turn.target.segments[i]);
        }
    }
    return Json(std::move(values));
}

Result<std::vector<Bytes>> command_of(const CoordinationCall& call, const HttpTurn& turn) {
    const Json values = TRY(values_in(call, turn));
    std::vector<Bytes> words;
    for (const CallArgument& each : call.arguments()) {
        const Json* const value = each.name.empty() ? nullptr : values.find(each.name);
        if (!each.name.empty() && value == nullptr && each.otherwise.empty()) {
            if (each.is_optional) {
                continue;
            }
            return fail(Errc::kInvalid, "the body needs {}; for example: {}", each.name,
                        call.example);
        }
        if (!each.keyword.empty()) {
            words.emplace_back(each.keyword);
        }
        if (!each.name.empty()) {
            TRY(add_value(Bytes(each.name), value != nullptr ? *value : each.otherwise, words));
        }
    }
    return words;
}

HttpReply answer_of(const CoordinationCall& call, const RespValue& reply) {
    using enum RespValue::Kind;
    if (reply.kind == kError) {
        return command_problem(reply.text);
    }
    if (reply.kind == kNull ||
        (call.answer == nullptr && reply.kind == kInteger && reply.integer == 0)) {
        return http::http_problem(call.refusal.kind, call.refusal.detail);
    }
    if (call.answer == nullptr) {
        return {.status = 204};
    }
    Json json = reply_json(call.lists() ? reply.items.at(1) : reply);
    if (call.lists()) {
        const Bytes& cursor = reply.items.at(0).text;
        json = Json::Object{{"items", std::move(json)},
                            {"next", cursor == "0" ? Json() : Json(cursor)}};
    } else if (reply.kind != kMap) {
        const Json object = call.answer();
        json = Json::Object{{object.find("properties")->members()->front().first, std::move(json)}};
    }
    return http::http_json(json);
}

Task<http::OrProblem<HttpReply>> run_call(resp::RespService& service, const CoordinationCall& call,
                                          const HttpTurn& turn) {
    auto context = CO_TRY(http::http_context(service, turn, turn.target.segments[2], {}));
    std::vector<Bytes> words = CO_TRY(command_of(call, turn));
    BatchRun run{.batch = {.commands = {std::move(words)}, .is_single = true},
                 .answer = [&call](const CommandBatch&, const std::vector<RespValue>& replies) {
                     return answer_of(call, replies.front());
                 }};
    co_return co_await run_batch(service, turn, context, std::move(run));
}

http::Takes takes_of(const CoordinationCall& call) {
    using enum CallArgument::Location;
    using Kind = http::Field::Kind;
    http::Takes takes;
    http::Fields members;
    for (const CallArgument& each : call.arguments()) {
        if (!each.name.empty()) {
            http::Fields& into = each.location == kBody ? members : takes.parameters;
            into.emplace_back(call_argument(each.name)).kind =
                each.location == kIfMatch ? Kind::kHeader
                : each.location == kQuery ? Kind::kQuery
                : each.is_optional        ? Kind::kOptional
                                          : Kind::kRequired;
        }
    }
    takes.parameters.append_range(
        http::parameters({call.method == "GET" ? http::kReadLevels : "write_level",
                          http::kContextHeaders, call.takes_guards() ? http::kGuardHeaders : ""}));
    if (!members.empty()) {
        takes.body = [&call, members] {
            const std::string title = commands::upper_case(call.name.substr(0, 1)) +
                                      Bytes(call.name.substr(1)) + "Request";
            return http::titled(title, http::object_schema(members));
        };
    }
    return takes;
}

http::HttpRoute route_of(resp::RespService& service, const CoordinationCall& call) {
    http::Endpoint endpoint = call;
    endpoint.body_bytes_max = CommandBatch::kBodyBytesMax;
    http::Gives gives{204, {}, "X-DistKV-Session"};
    if (call.answer != nullptr) {
        gives = {200, {call.answer}, gives.headers};
    }
    return {endpoint, takes_of(call), {std::move(gives)}, [&service, &call](const HttpTurn& turn) {
                return or_problem(run_call(service, call, turn));
            }};
}

}  // namespace

std::vector<http::HttpRoute> coordination_routes(resp::RespService& service) {
    std::vector<http::HttpRoute> routes;
    for (const CoordinationCall& call : coordination_calls()) {
        routes.push_back(route_of(service, call));
    }
    return routes;
}

}  // namespace distkv::gateway
