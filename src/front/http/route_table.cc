#include "http/route_table.h"

#include "base/suggestion.h"
#include "http/fields.h"
#include "http/problem.h"
#include "http/routes/routes.h"
#include "http/schemas.h"
#include "wire/http.h"
#include "wire/json.h"

namespace distkv::http {

using wire::HttpTarget;

namespace schema {

struct Route {
    Bytes method;
    Bytes path;
    Bytes what;
    Fields fields() { return {{"method", method}, {"path", path}, {"what", what}}; }
};

struct RouteList {
    std::vector<Route> routes;
    Fields fields() { return {{"routes", routes}}; }
};

struct AnyObject {
    static wire::Json schema() {
        return wire::Json::Object{{"type", "object"}, {"additionalProperties", true}};
    }
};

}  // namespace schema

namespace {

bool is_any(ByteView segment) {
    return segment.starts_with('{');
}

std::vector<Bytes> segments_of(ByteView path) {
    auto target = wire::parse_http_target(path);
    CHECK(target.has_value(), path);
    return std::move(target->segments);
}

bool fits(const std::vector<Bytes>& segments, const HttpTarget& target) {
    return std::ranges::equal(segments, target.segments, [](const Bytes& ours, const Bytes& asked) {
        return is_any(ours) || ours == asked;
    });
}

bool answers(const HttpRoute& route, ByteView method) {
    return route.method == method || (method == "HEAD" && route.method == "GET");
}

void append_method(Bytes& list, ByteView method) {
    if (list.contains(method)) {
        return;
    }
    list += list.empty() ? "" : ", ";
    list += method;
    list += method == "GET" ? ", HEAD" : "";
}

// Returns the edit distance of two paths. Names of keys cost nothing; a missing or extra segment
// costs its letters, up to a few. A target far longer than any route is not read to its end.
std::size_t edits_between(const std::vector<Bytes>& ours, const HttpTarget& target) {
    constexpr std::size_t kSegmentsMax = 16;
    constexpr std::size_t kLettersMax = 32;
    const std::size_t asked = std::min(target.segments.size(), kSegmentsMax);
    const auto letters = [&](std::size_t i) {
        return ByteView(target.segments[i]).substr(0, kLettersMax);
    };
    const auto cost = [](ByteView segment) { return std::min<std::size_t>(segment.size(), 4) + 1; };
    std::vector<std::size_t> row(asked + 1);
    for (std::size_t j = 0; j < asked; ++j) {
        row[j + 1] = row[j] + cost(letters(j));
    }
    for (const Bytes& segment : ours) {
        std::size_t diagonal = std::exchange(row[0], row[0] + cost(segment));
        for (std::size_t j = 0; j < asked; ++j) {
            const std::size_t replaced =
                diagonal + (is_any(segment) ? 0 : base::edit_distance(segment, letters(j)));
            diagonal = std::exchange(row[j + 1], std::min({replaced, row[j] + cost(letters(j)),
                                                           row[j + 1] + cost(segment)}));
        }
    }
    return row.back();
}

Bytes path_of(const HttpTarget& target) {
    constexpr std::size_t kBytesMax = 100;
    Bytes path;
    for (const Bytes& segment : target.segments) {
        wire::append_path_segment(path, segment);
    }
    return path.size() > kBytesMax ? path.substr(0, kBytesMax) + "..." : path;
}

// Refuses unknown and repeated parameters. If they were ignored, a misspelt ?ttl= would keep a
// value for ever, and a misspelt ?keyspace= would mean all keyspaces.
Result<void> check_query(const HttpRoute& route, const HttpTarget& target) {
    for (const HttpTarget::Parameter& each : target.query) {
        if (!route.has_parameter(Field::Kind::kQuery, each.name)) {
            std::vector<std::string> known;
            for (const Field& field : route.takes.parameters) {
                if (field.kind == Field::Kind::kQuery) {
                    known.emplace_back(field.name);
                }
            }
            return std::unexpected(unknown_name("parameter", each.name, known));
        }
        if (std::ranges::count(target.query, each.name, &HttpTarget::Parameter::name) > 1) {
            return std::unexpected(repeated_name("parameter", each.name));
        }
    }
    return {};
}

}  // namespace

HttpRoute::HttpRoute(const Endpoint& endpoint, Takes its_takes, std::vector<Gives> its_gives,
                     HttpAnswer its_answer, service::Measured its_measured, HttpRefuse its_refuse)
    : name(endpoint.name),
      method(endpoint.method),
      path(endpoint.path),
      permission(endpoint.permission),
      help(endpoint.help),
      example(endpoint.example),
      body_bytes_max(its_takes.body && method != "GET" ? endpoint.body_bytes_max : 0),
      takes(std::move(its_takes)),
      gives(std::move(its_gives)),
      answer(std::move(its_answer)),
      measured(its_measured),
      refuse(std::move(its_refuse)) {}

bool HttpRoute::has_parameter(Field::Kind kind, ByteView wanted) const {
    return std::ranges::any_of(takes.parameters, [&](const Field& field) {
        return field.kind == kind && field.name == wanted;
    });
}

Bytes HttpRoute::line() const {
    return example.empty() ? help : help.substr(0, help.size() - 1) + ": " + example + ".";
}

HttpReply http_json(const wire::Json& json) {
    return {.fields = {{"Content-Type", "application/json"}}, .body = json.line() + '\n'};
}

HttpReply http_text(Bytes text) {
    return {.fields = {{"Content-Type", "text/plain; charset=utf-8"}}, .body = std::move(text)};
}

HttpRoutes::HttpRoutes(std::vector<HttpRoute> routes) {
    using enum Permission;
    const auto list = [this](auto as, auto what) {
        return
            [this, as, what](const HttpTurn&) -> Task<HttpReply> { co_return as((this->*what)()); };
    };
    routes.insert(
        routes.begin(),
        {HttpRoute({"listRoutesAsText", "GET", "/", kAnyone,
                    "Lists all routes; browsers get the console."},
                   {}, {{200, {media("text/plain"), media("text/html")}}},
                   for_browsers(list(http_text, &HttpRoutes::text))),
         HttpRoute({"listRoutes", "GET", "/v1", kAnyone, "Lists all routes as JSON."}, {},
                   {{200, {schema_of<schema::RouteList>}}}, list(http_json, &HttpRoutes::json)),
         HttpRoute({"getOpenApi", "GET", "/openapi.json", kAnyone,
                    "Describes all routes in OpenAPI 3.1."},
                   {}, {{200, {schema_of<schema::AnyObject>}}},
                   list(http_json, &HttpRoutes::openapi))});
    for (HttpRoute& route : routes) {
        CHECK(wire::is_token(route.method) && route.answer, route.path);
        std::vector<Bytes> segments = segments_of(route.path);
        entries_.push_back({std::move(route), std::move(segments)});
    }
}

std::expected<const HttpRoute*, HttpReply> HttpRoutes::find(ByteView method,
                                                            const HttpTarget& target) const {
    Bytes methods;
    for (const Entry& entry : entries_) {
        if (!fits(entry.segments, target)) {
            continue;
        }
        if (answers(entry.route, method)) {
            if (const auto checked = check_query(entry.route, target); !checked) {
                return std::unexpected(http_problem(checked.error(), false));
            }
            return &entry.route;
        }
        append_method(methods, entry.route.method);
    }
    if (methods.empty()) {
        return std::unexpected(http_problem(
            Problem::kNoSuchPath, "There is no " + path_of(target) +
                                      "; nearest: " + nearest(target) +
                                      ". GET / lists all paths; write a '/' in a name as %2F."));
    }
    HttpReply reply = http_problem(Problem::kWrongMethod, path_of(target) + " takes " + methods);
    reply.fields.push_back({"Allow", methods});
    return std::unexpected(std::move(reply));
}

Bytes HttpRoutes::nearest(const HttpTarget& target) const {
    std::size_t edits_min = SIZE_MAX;
    std::vector<ByteView> paths;
    for (const Entry& entry : entries_) {
        const std::size_t edits = edits_between(entry.segments, target);
        if (edits < edits_min) {
            edits_min = edits;
            paths.clear();
        }
        if (edits == edits_min && std::ranges::find(paths, entry.route.path) == paths.end()) {
            paths.push_back(entry.route.path);
        }
    }
    return std::ranges::to<Bytes>(std::views::join_with(paths, ByteView(", ")));
}

Bytes HttpRoutes::text() const {
    std::size_t longest = 0;
    for (const Entry& entry : entries_) {
        longest = std::max(longest, entry.route.path.size());
    }
    Bytes text;
    for (const auto& [route, segments] : entries_) {
        text += route.method + Bytes(8 - std::min<std::size_t>(route.method.size(), 7), ' ');
        text += route.path + Bytes(longest + 2 - route.path.size(), ' ') + route.line() + '\n';
    }
    return text;
}

wire::Json HttpRoutes::json() const {
    schema::RouteList list;
    for (const auto& [route, segments] : entries_) {
        list.routes.push_back({route.method, route.path, route.line()});
    }
    return to_json(list);
}

}  // namespace distkv::http
