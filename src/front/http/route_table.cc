#include "http/route_table.h"

#include "base/suggestion.h"
#include "http/names.h"
#include "http/openapi.h"
#include "http/problem.h"
#include "http/routes/console.h"
#include "wire/http.h"
#include "wire/json.h"

namespace distkv::http {

using wire::HttpTarget;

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

// With a misspelt ?ttl= a value would stay for ever, and a misspelt ?keyspace= would mean all.
Result<void> check_query(const HttpRoute& route, const HttpTarget& target) {
    for (const HttpTarget::Parameter& each : target.query) {
        if (std::ranges::count(route.query, each.name) == 0) {
            return std::unexpected(unknown_name("parameter", each.name, route.query));
        }
        if (std::ranges::count(target.query, each.name, &HttpTarget::Parameter::name) > 1) {
            return std::unexpected(repeated_name("parameter", each.name));
        }
    }
    return {};
}

}  // namespace

Bytes HttpRoute::line() const {
    return json.empty() ? what : what.substr(0, what.size() - 1) + ": " + json + ".";
}

HttpReply http_json(Bytes json) {
    return {.fields = {{"Content-Type", "application/json"}}, .body = std::move(json)};
}

HttpReply http_text(Bytes text) {
    return {.fields = {{"Content-Type", "text/plain; charset=utf-8"}}, .body = std::move(text)};
}

HttpRoutes::HttpRoutes(std::vector<HttpRoute> routes) {
    const auto list = [this](HttpReply (*as)(Bytes), Bytes (HttpRoutes::*what)() const) {
        return
            [this, as, what](const HttpTurn&) -> Task<HttpReply> { co_return as((this->*what)()); };
    };
    routes.insert(routes.begin(), {{.method = "GET",
                                    .path = "/",
                                    .what = "Lists all routes; browsers get the console.",
                                    .answer = for_browsers(list(http_text, &HttpRoutes::text)),
                                    .permission = Permission::kAnyone,
                                    .name = "listRoutesAsText",
                                    .answers = {{200, {"Text", "Html"}}}},
                                   {.method = "GET",
                                    .path = "/v1",
                                    .what = "Lists all routes as JSON.",
                                    .answer = list(http_json, &HttpRoutes::json),
                                    .permission = Permission::kAnyone,
                                    .name = "listRoutes",
                                    .answers = {{200, {"RouteList"}}}},
                                   {.method = "GET",
                                    .path = "/openapi.json",
                                    .what = "Describes all routes in OpenAPI 3.1.",
                                    .answer = list(http_json, &HttpRoutes::openapi),
                                    .permission = Permission::kAnyone,
                                    .name = "getOpenApi",
                                    .answers = {{200, {"OpenApi"}}}}});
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
    Bytes list;
    for (const ByteView path : paths) {
        list += list.empty() ? "" : ", ";
        list += path;
    }
    return list;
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

Bytes HttpRoutes::openapi() const {
    std::vector<const HttpRoute*> routes;
    for (const Entry& entry : entries_) {
        routes.push_back(&entry.route);
    }
    return http::openapi(routes);
}

Bytes HttpRoutes::json() const {
    Bytes json = "{\"routes\":[";
    for (const auto& [route, segments] : entries_) {
        json += json.ends_with('[') ? "{\"method\":" : ",{\"method\":";
        wire::append_json_string(json, route.method);
        json += ",\"path\":";
        wire::append_json_string(json, route.path);
        json += ",\"what\":";
        wire::append_json_string(json, route.line());
        json += '}';
    }
    return json + "]}\n";
}

}  // namespace distkv::http
