#include "http/openapi.h"

#include <algorithm>
#include <utility>

#include "base/version.h"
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

Json::Array parameters_of(const HttpRoute& route) {
    const Json text = Json::Object{{"type", "string"}};
    Json::Array all;
    for (const base::Bytes& segment : wire::parse_http_target(route.path)->segments) {
        if (segment.starts_with('{')) {
            all.emplace_back(Json::Object{{"name", segment.substr(1, segment.size() - 2)},
                                          {"in", "path"},
                                          {"required", true},
                                          {"schema", text}});
        }
    }
    for (const HttpRoute::Parameter& each : route.query) {
        all.emplace_back(Json::Object{
            {"name", each.name}, {"in", "query"}, {"schema", text}, {"example", each.example}});
    }
    return all;
}

Json body_of(const HttpRoute& route) {
    const bool is_json = !route.json.empty();
    const Json any = Json::Object{};
    return Json::Object{
        {"required", true},
        {"content",
         Json::Object{
             {is_json ? "application/json" : "application/octet-stream",
              is_json ? Json(Json::Object{{"example", *wire::parse_json(route.json)}}) : any}}}};
}

Json operation(const HttpRoute& route) {
    const Json problem = Json::Object{
        {"description", "What was wrong, and what would be right."},
        {"content",
         Json::Object{
             {"application/problem+json",
              Json::Object{{"schema", Json::Object{{"$ref", "#/components/schemas/Problem"}}}}}}}};
    Json::Object told{{"operationId", operation_of(route)}, {"summary", route.what}};
    if (Json::Array parameters = parameters_of(route); !parameters.empty()) {
        told.emplace_back("parameters", std::move(parameters));
    }
    if (route.body_bytes_max > 0) {
        told.emplace_back("requestBody", body_of(route));
    }
    told.emplace_back("responses", Json::Object{{"2XX", Json::Object{{"description", "Done."}}},
                                                {"default", problem}});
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
