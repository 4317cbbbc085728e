// Describes the table of routes in OpenAPI 3.1: https://spec.openapis.org/oas/v3.1.0

#include "base/version.h"
#include "commands/words.h"
#include "http/caller.h"
#include "http/route_table.h"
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
        Json::Object told{{"operationId", route.name},
                          {"summary", route.help},
                          {"x-permission", name_of(route.permission)},
                          {"parameters", parameters_of(route)}};
        if (route.permission == Permission::kAnyone || route.permission == Permission::kNode) {
            told.emplace_back("security", Json::Array());
        }
        if (route.body_bytes_max > 0) {
            told.emplace_back(
                "requestBody",
                Json::Object{{"required", true},
                             {"content", content({route.takes.body}, route.example)}});
        }
        Json::Object answers;
        for (const Gives& each : route.gives) {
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
        const Json problem = Json::Object{
            {"description", "An error, as RFC 9457 describes it."},
            {"headers",
             headers("Retry-After Allow WWW-Authenticate X-DistKV-Session X-DistKV-Certificate")},
            {"content",
             Json::Object{{"application/problem+json",
                           Json::Object{{"schema", referring(schema_of<schema::Problem>())}}}}}};
        return Json::Object{{"schemas", Json::Object(titled_.begin(), titled_.end())},
                            {"responses", Json::Object{{"Problem", problem}}},
                            {"securitySchemes", *wire::parse_json(kSecuritySchemes)}};
    }

private:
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

    // Returns what a parameter and a header have in common. What is not described gets the schema
    // null, and tests look for that.
    static Json::Object described(const Field* field) {
        Json::Object told{{"schema", field == nullptr ? Json() : field_schema(*field)}};
        if (field != nullptr && !field->help.empty()) {
            told.emplace_back("description", field->help);
        }
        return told;
    }

    static Json parameters_of(const HttpRoute& route) {
        Json::Array all;
        const auto add = [&](ByteView name, ByteView in) {
            const Fields& own = route.takes.parameters;
            const auto found = std::ranges::find(own, name, &Field::name);
            Json::Object told = described(found != own.end() ? &*found : shared_parameter(name));
            told.insert(told.begin(), {{"name", name}, {"in", in}, {"required", in == "path"}});
            all.emplace_back(std::move(told));
        };
        const auto target = wire::parse_http_target(route.path);
        for (const ByteView segment : target->segments) {
            if (segment.starts_with('{')) {
                add(segment.substr(1, segment.size() - 2), "path");
            }
        }
        for (const Field& field : route.takes.parameters) {
            if (field.kind == Field::Kind::kQuery || field.kind == Field::Kind::kHeader) {
                add(field.name, field.kind == Field::Kind::kQuery ? "query" : "header");
            }
        }
        add("X-DistKV-Timeout", "header");
        return all;
    }

    static Json headers(ByteView names) {
        Json::Object all;
        for (const auto name : std::views::split(names, ' ')) {
            all.emplace_back(ByteView(name), described(shared_parameter(ByteView(name))));
        }
        return all;
    }

    Json content(const std::vector<Schema>& bodies, ByteView example) {
        Json::Object all;
        for (const Schema& describe : bodies) {
            const Json body = describe();
            Json::Object told{{"schema", referring(body)}};
            if (!example.empty()) {
                told.emplace_back("example", *wire::parse_json(example));
            }
            const Json* const type = body.find("contentMediaType");
            all.emplace_back(type == nullptr ? "application/json" : *type->text(), std::move(told));
        }
        return all;
    }

    std::map<std::string, Json> titled_;
};

}  // namespace

Json HttpRoutes::openapi() const {
    OpenApiWriter writer;
    std::vector<std::pair<std::string, Json::Object>> paths;  // In the order of the table.
    for (const auto& [route, segments] : entries_) {
        auto path = std::ranges::find(paths, route.path, &decltype(paths)::value_type::first);
        if (path == paths.end()) {
            path = paths.insert(path, {route.path, {}});
        }
        path->second.emplace_back(commands::lower_case(route.method), writer.operation(route));
    }
    return Json::Object{{"openapi", "3.1.0"},
                        {"info", Json::Object{{"title", "DistKV"}, {"version", base::kVersion}}},
                        {"security", *wire::parse_json(kSecurity)},
                        {"paths", Json::Object(paths.begin(), paths.end())},
                        {"components", writer.components()}};
}

}  // namespace distkv::http
