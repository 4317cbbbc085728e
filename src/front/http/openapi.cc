#include "http/openapi.h"

#include <algorithm>
#include <utility>

#include "base/version.h"
#include "http/caller.h"
#include "wire/http/http_target.h"
#include "wire/json.h"

namespace distkv::http {

using wire::Json;

namespace {

// "get", and the name of an operation: "get_v1_kv_keyspace_key".
std::string lower(base::ByteView text) {
    std::string name(text);
    std::ranges::transform(name, name.begin(), [](char c) {
        return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
    });
    return name;
}
std::string operation_of(const HttpRoute& route) {
    std::string name = lower(route.method) + "_";
    for (const char c : route.path) {
        const bool is_letter = (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9');
        if (is_letter || (c != '{' && c != '}' && !name.ends_with('_'))) {
            name += is_letter ? c : '_';
        }
    }
    return name;
}

Json::Array parameters_of(const HttpRoute& route, const Json& schemas) {
    const auto schema_of = [known = schemas.find("properties")](base::ByteView name) {
        const Json* const schema = known == nullptr ? nullptr : known->find(name);
        return schema == nullptr ? Json(Json::Object{{"type", "string"}}) : *schema;
    };
    Json::Array all;
    for (const base::Bytes& segment : wire::parse_http_target(route.path)->segments) {
        if (segment.starts_with('{')) {
            const base::Bytes name = segment.substr(1, segment.size() - 2);
            all.emplace_back(Json::Object{
                {"name", name}, {"in", "path"}, {"required", true}, {"schema", schema_of(name)}});
        }
    }
    for (const HttpRoute::Parameter& each : route.query) {
        all.emplace_back(Json::Object{{"name", each.name},
                                      {"in", "query"},
                                      {"schema", schema_of(each.name)},
                                      {"example", each.example}});
    }
    return all;
}

// Without a schema or an example, the content is binary.
Json content_of(const Json& schema, base::ByteView example) {
    Json::Object media;
    if (schema.members() != nullptr) {
        media.emplace_back("schema", schema);
    }
    if (!example.empty()) {
        media.emplace_back("example", *wire::parse_json(example));
    }
    const char* const type = media.empty() ? "application/octet-stream" : "application/json";
    return Json::Object{{type, std::move(media)}};
}

Json operation(const HttpRoute& route) {
    const Json problem = Json::Object{
        {"description", "An error, as RFC 9457 describes it."},
        {"content",
         Json::Object{
             {"application/problem+json",
              Json::Object{{"schema", Json::Object{{"$ref", "#/components/schemas/Problem"}}}}}}}};
    Json::Object told{{"operationId", operation_of(route)}, {"summary", route.what}};
    const HttpRoute::Schemas schemas = route.schemas ? route.schemas() : HttpRoute::Schemas();
    told.emplace_back("x-permission", name_of(route.permission));
    if (Json::Array parameters = parameters_of(route, schemas.parameters); !parameters.empty()) {
        told.emplace_back("parameters", std::move(parameters));
    }
    if (route.body_bytes_max > 0) {
        told.emplace_back(
            "requestBody",
            Json::Object{{"required", true}, {"content", content_of(schemas.body, route.json)}});
    }
    Json::Object success{{"description", "Success."}};
    if (route.schemas) {
        success.emplace_back("content", content_of(schemas.answer, ""));
    }
    told.emplace_back("responses", Json::Object{{"2XX", std::move(success)}, {"default", problem}});
    return told;
}

Json problem_schema() {
    const auto of_type = [](const char* type) { return Json(Json::Object{{"type", type}}); };
    return Json::Object{{"type", "object"},
                        {"required", Json::Array{"type", "title", "status"}},
                        {"properties", Json::Object{{"type", of_type("string")},
                                                    {"title", of_type("string")},
                                                    {"status", of_type("integer")},
                                                    {"detail", of_type("string")}}}};
}

}  // namespace

base::Bytes openapi(const std::vector<const HttpRoute*>& routes) {
    std::vector<std::pair<std::string, Json::Object>> paths;  // In the order of the table.
    for (const HttpRoute* const route : routes) {
        auto path = std::ranges::find(paths, route->path, &decltype(paths)::value_type::first);
        if (path == paths.end()) {
            path = paths.insert(path, {route->path, {}});
        }
        path->second.emplace_back(lower(route->method), operation(*route));
    }
    Json::Object told;
    for (auto& [path, operations] : paths) {
        told.emplace_back(path, std::move(operations));
    }
    return Json(Json::Object{
                    {"openapi", "3.1.0"},
                    {"info", Json::Object{{"title", "DistKV"}, {"version", base::kVersion}}},
                    {"paths", std::move(told)},
                    {"components",
                     Json::Object{{"schemas", Json::Object{{"Problem", problem_schema()}}}}}})
               .line() +
           '\n';
}

}  // namespace distkv::http
