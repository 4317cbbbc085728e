#include "http/openapi.h"

#include "base/version.h"
#include "commands/words.h"
#include "http/caller.h"
#include "http/schemas.h"
#include "wire/http/http_target.h"
#include "wire/json.h"

namespace distkv::http {

using wire::Json;

namespace {

constexpr ByteView kSecuritySchemes = R"({
"basic": {"type": "http", "scheme": "basic", "description": "A user and its password."},
"bearer": {"type": "http", "scheme": "bearer", "description": "A token from POST /v1/login."}})";
// The empty choice is for a node whose default user needs no password.
constexpr ByteView kSecurity = R"([{"basic": []}, {"bearer": []}, {}])";

class OpenApiWriter {
public:
    Json operation(const HttpRoute& route) {
        own_ = route.schemas ? route.schemas() : Json();
        Json::Object told{{"operationId", route.name},
                          {"summary", route.what},
                          {"x-permission", name_of(route.permission)},
                          {"parameters", parameters(route)}};
        if (route.permission == Permission::kAnyone || route.permission == Permission::kNode) {
            told.emplace_back("security", Json::Array());
        }
        if (route.body_bytes_max > 0) {
            told.emplace_back(
                "requestBody",
                Json::Object{{"required", true}, {"content", content({route.body}, route.json)}});
        }
        Json::Object answers;
        for (const HttpRoute::Success& each : route.answers) {
            Json::Object answer{{"description", wire::reason_of(each.status)},
                                {"headers", headers(each.headers)}};
            if (!each.bodies.empty()) {
                answer.emplace_back("content", content(each.bodies, ""));
            }
            answers.emplace_back(std::to_string(each.status), std::move(answer));
        }
        answers.emplace_back("default", Json::Object{{"$ref", "#/components/responses/Problem"}});
        told.emplace_back("responses", std::move(answers));
        return told;
    }

    // Call this after all operations.
    Json components() {
        own_ = Json();
        static_cast<void>(referring(schema("ProblemType")));
        const Json problem = Json::Object{
            {"description", "An error, as RFC 9457 describes it."},
            {"headers", headers({"Retry-After", "Allow", "WWW-Authenticate", "X-DistKV-Session",
                                 "X-DistKV-Certificate"})},
            {"content", Json::Object{{"application/problem+json",
                                      Json::Object{{"schema", referring(schema("Problem"))}}}}}};
        return Json::Object{{"schemas", Json::Object(titled_.begin(), titled_.end())},
                            {"responses", Json::Object{{"Problem", problem}}},
                            {"securitySchemes", *wire::parse_json(kSecuritySchemes)}};
    }

private:
    [[nodiscard]] Json schema(ByteView name) const {
        const Json* const found = own_.find(name) != nullptr ? own_.find(name) : shared_.find(name);
        return found == nullptr ? Json() : *found;
    }

    // Moves each schema with a title to the components, so that clients get a type of that name.
    // A description is about the place where the type is used, and stays there.
    Json referring(const Json& json) {
        if (const Json::Array* const items = json.items()) {
            Json::Array all;
            for (const Json& item : *items) {
                all.push_back(referring(item));
            }
            return all;
        }
        if (json.members() == nullptr) {
            return json;
        }
        const std::string* const title = json.find("title") ? json.find("title")->text() : nullptr;
        Json::Object stays;
        Json::Object moves;
        for (const auto& [name, value] : *json.members()) {
            (title == nullptr || name == "description" ? stays : moves)
                .emplace_back(name, referring(value));
        }
        if (title == nullptr) {
            return stays;
        }
        if (titled_.try_emplace(*title, moves).first->second.line() != Json(moves).line()) {
            return json;  // Another type has the same name.
        }
        stays.emplace_back("$ref", "#/components/schemas/" + *title);
        return stays;
    }

    // Returns what a parameter and a header have in common.
    [[nodiscard]] Json::Object described(ByteView name) const {
        Json::Object told{{"schema", schema(name)}};
        if (const Json* const description = told.front().second.find("description")) {
            told.emplace_back("description", Json(*description));
        }
        return told;
    }

    [[nodiscard]] Json parameters(const HttpRoute& route) const {
        Json::Array all;
        const auto add = [&](ByteView name, ByteView in) {
            Json::Object told = described(name);
            told.insert(told.begin(), {{"name", name}, {"in", in}, {"required", in == "path"}});
            all.emplace_back(std::move(told));
        };
        const auto target = wire::parse_http_target(route.path);
        for (const ByteView segment : target->segments) {
            if (segment.starts_with('{')) {
                add(segment.substr(1, segment.size() - 2), "path");
            }
        }
        std::ranges::for_each(route.query, [&](ByteView name) { add(name, "query"); });
        std::ranges::for_each(route.headers, [&](ByteView name) { add(name, "header"); });
        add("X-DistKV-Timeout", "header");
        return all;
    }

    [[nodiscard]] Json headers(const std::vector<ByteView>& names) const {
        Json::Object all;
        for (const ByteView name : names) {
            all.emplace_back(name, described(name));
        }
        return all;
    }

    Json content(const std::vector<ByteView>& bodies, ByteView example) {
        Json::Object all;
        for (const ByteView name : bodies) {
            const Json body = schema(name);
            Json::Object media{{"schema", referring(body)}};
            if (!example.empty()) {
                media.emplace_back("example", *wire::parse_json(example));
            }
            const Json* const type = body.find("contentMediaType");
            all.emplace_back(type == nullptr ? "application/json" : *type->text(),
                             std::move(media));
        }
        return all;
    }

    const Json shared_ = shared_schemas();
    Json own_;  // Of the route that is being described.
    std::map<std::string, Json> titled_;
};

}  // namespace

Bytes openapi(const std::vector<const HttpRoute*>& routes) {
    OpenApiWriter writer;
    std::vector<std::pair<std::string, Json::Object>> paths;  // In the order of the table.
    for (const HttpRoute* const route : routes) {
        auto path = std::ranges::find(paths, route->path, &decltype(paths)::value_type::first);
        if (path == paths.end()) {
            path = paths.insert(path, {route->path, {}});
        }
        path->second.emplace_back(commands::lower_case(route->method), writer.operation(*route));
    }
    return Json(Json::Object{
                    {"openapi", "3.1.0"},
                    {"info", Json::Object{{"title", "DistKV"}, {"version", base::kVersion}}},
                    {"security", *wire::parse_json(kSecurity)},
                    {"paths", Json::Object(paths.begin(), paths.end())},
                    {"components", writer.components()}})
               .line() +
           '\n';
}

}  // namespace distkv::http
