#include "http/routes/node.h"

#include "http/problem.h"
#include "wire/json.h"

namespace distkv::http {

namespace {

Bytes ready(service::Service& service, const std::string& warning) {
    const service::NodeFacts facts = service.cluster().facts();
    const auto up = std::chrono::duration_cast<std::chrono::seconds>(service.up_for());
    wire::Json::Object json{{"status", "ready"},
                            {"node", facts.id.value},
                            {"version", facts.version},
                            {"members", facts.members},
                            {"up_seconds", up.count()}};
    if (!warning.empty()) {
        json.emplace_back("warning", warning);
    }
    return wire::Json(std::move(json)).line() + '\n';
}

HttpReply explain(const HttpTurn& turn) {
    const auto kinds = problem_kinds();
    const auto kind = std::ranges::find(kinds, turn.target.segments[2], &ProblemKind::name);
    if (kind == kinds.end()) {
        Bytes names;
        for (const ProblemKind& each : kinds) {
            names += names.empty() ? "" : ", ";
            names += each.name;
        }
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
    return {{.method = "GET",
             .path = "/health",
             .what = "Reports whether this node is ready, or what it waits for (503).",
             .answer = health,
             .permission = Permission::kAnyone,
             .name = "getHealth",
             .answers = {{200, {"Health"}}}},
            {.method = "GET",
             .path = "/metrics",
             .what = "Returns this node's metrics for Prometheus.",
             .answer = metrics_page,
             .permission = Permission::kMonitor,
             .name = "getMetrics",
             .answers = {{200, {"Text"}}}},
            {.method = "GET",
             .path = Bytes(kProblemPath) + "{kind}",
             .what = "Explains a kind of error.",
             .answer = [](const HttpTurn& turn) -> Task<HttpReply> { co_return explain(turn); },
             .permission = Permission::kAnyone,
             .name = "explainProblem",
             .answers = {{200, {"Text"}}}}};
}

}  // namespace distkv::http
