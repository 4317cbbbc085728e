#include "http/problem.h"
#include "http/routes/routes.h"
#include "wire/json.h"

namespace distkv::http {

namespace schema {

struct Health {
    std::string status = "ready";
    NodeId node;
    std::string version;
    std::uint64_t members = 0;
    std::int64_t up_seconds = 0;
    std::optional<std::string> warning;
    Fields fields() {
        return {one_of({"status", status}, "ready"),
                {"node", node},
                {"version", version},
                {"members", members},
                {"up_seconds", up_seconds},
                maybe({"warning", warning, "What an operator should look at."})};
    }
};

}  // namespace schema

namespace {

wire::Json ready(service::Service& service, const std::string& warning) {
    const service::NodeFacts facts = service.cluster().facts();
    return to_json(
        schema::Health{.node = facts.id,
                       .version = facts.version,
                       .members = facts.members,
                       .up_seconds = service.up_for() / 1s,
                       .warning = warning.empty() ? std::nullopt : std::optional(warning)});
}

HttpReply explain(const HttpTurn& turn) {
    const auto kinds = problem_kinds();
    const auto kind = std::ranges::find(kinds, turn.target.segments[2], &ProblemKind::name);
    if (kind == kinds.end()) {
        const auto names = kinds | std::views::transform(&ProblemKind::name) |
                           std::views::join_with(ByteView(", ")) | std::ranges::to<Bytes>();
        return http_problem(Problem::kNoSuchPath, "The kinds of problem are: " + names);
    }
    return http_text(Bytes(kind->title) + ".\n" + Bytes(kind->advice) + '\n');
}

}  // namespace

std::vector<HttpRoute> node_routes(service::Service& service, NodeHooks node) {
    const auto health = [&service, waits_for = std::move(node.waits_for),
                         warning = std::move(node.warning)](const HttpTurn&) -> Task<HttpReply> {
        const std::string missing = waits_for ? waits_for() : "";
        co_return missing.empty() ? http_json(ready(service, warning ? warning() : ""))
                                  : http_problem(Problem::kNotReady, missing);
    };
    const auto metrics_page =
        [&service, add = std::move(node.add_metrics)](const HttpTurn&) -> Task<HttpReply> {
        metrics::MetricsText text;
        service::write_metrics(service.counters(), service.http_counters(), text);
        service.write_access_metrics(text);
        if (const auto process = service.process()) {
            text.one("distkv_memory_resident_bytes", metrics::Kind::kGauge,
                     "The memory that this node takes.", process->resident_bytes);
            text.one("distkv_memory_limit_bytes", metrics::Kind::kGauge, "Its memory.limit.",
                     process->limit_bytes);
        }
        if (add) {
            co_await add(text);
        }
        co_return HttpReply{.fields = {{"Content-Type", Bytes(metrics::kMetricsContentType)}},
                            .body = std::move(text).take()};
    };
    using enum Permission;
    return {HttpRoute({"getHealth", "GET", "/health", kAnyone,
                       "Reports whether this node is ready, or what it waits for (503)."},
                      {}, {{200, {schema_of<schema::Health>}}}, health),
            HttpRoute({"getMetrics", "GET", "/metrics", kMonitor,
                       "Returns this node's metrics for Prometheus."},
                      {}, {{200, {media("text/plain")}}}, metrics_page),
            HttpRoute({"explainProblem", "GET", Bytes(kProblemPath) + "{kind}", kAnyone,
                       "Explains a kind of error."},
                      {}, {{200, {media("text/plain")}}},
                      [](const HttpTurn& turn) -> Task<HttpReply> { co_return explain(turn); })};
}

}  // namespace distkv::http
