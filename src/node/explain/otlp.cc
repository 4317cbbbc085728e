#include "base/version.h"
#include "node/explain/waterfall.h"

namespace distkv::node {

namespace {

using wire::Json;

// The numbers of opentelemetry/proto/trace/v1/trace.proto.
constexpr std::uint64_t kSpanKindInternal = 1;
constexpr std::uint64_t kSpanKindServer = 2;
constexpr std::uint64_t kStatusCodeError = 2;

Json attribute(const char* key, std::string_view text) {
    return Json::Object{{"key", key}, {"value", Json::Object{{"stringValue", text}}}};
}

// The encoding has 64-bit numbers as text.
Json attribute(const char* key, std::uint64_t number) {
    return Json::Object{{"key", key},
                        {"value", Json::Object{{"intValue", std::to_string(number)}}}};
}

Json list_of_one(Json::Object item) {
    Json::Array list;
    list.emplace_back(std::move(item));
    return list;
}

}  // namespace

void add_spans(const KeptRequest& request, const admin::Waterfall& waterfall, Json::Array& spans) {
    const std::string trace = hex_of(request.parent ? request.parent->trace : request.id);
    std::uint64_t last_id = request.id[1] / 2;  // So no id wraps around to 0, which means none.
    const auto span = [&](std::uint64_t parent, std::uint64_t start_us, std::uint64_t took_us) {
        const std::uint64_t from_us = request.began.micros() + start_us;
        return Json::Object{{"traceId", trace},
                            {"spanId", fmt::format("{:016x}", ++last_id)},
                            {"parentSpanId", parent == 0 ? "" : fmt::format("{:016x}", parent)},
                            {"startTimeUnixNano", std::to_string(1000 * from_us)},
                            {"endTimeUnixNano", std::to_string(1000 * (from_us + took_us))}};
    };
    Json::Object root = span(request.parent ? request.parent->span : 0, 0, waterfall.total_us);
    root.emplace_back("name", waterfall.command + " " + waterfall.keyspace);
    root.emplace_back("kind", kSpanKindServer);
    root.emplace_back("attributes", Json::Array{attribute("db.system.name", "distkv"),
                                                attribute("db.operation.name", waterfall.command),
                                                attribute("db.namespace", waterfall.keyspace),
                                                attribute("distkv.request", waterfall.id),
                                                attribute("distkv.light_us", waterfall.light_us)});
    if (waterfall.error) {
        root.emplace_back("status",
                          Json::Object{{"code", kStatusCodeError}, {"message", *waterfall.error}});
    }
    spans.emplace_back(std::move(root));
    std::vector<std::uint64_t> parents = {last_id};  // By depth.
    for (const admin::WaterfallStep& step : waterfall.steps) {
        parents.resize(step.depth + 1);
        Json::Object one = span(parents.back(), step.start_us, step.took_us);
        parents.push_back(last_id);
        one.emplace_back("name", step.layer);
        one.emplace_back("kind", kSpanKindInternal);
        one.emplace_back("attributes",
                         Json::Array{attribute("distkv.decision", step.decision),
                                     attribute("distkv.reason", step.reason),
                                     attribute("distkv.node", step.node.value),
                                     attribute("distkv.region", step.region),
                                     attribute("distkv.stamp", step.stamp.value_or("")),
                                     attribute("distkv.light_us", step.light_us)});
        spans.emplace_back(std::move(one));
    }
}

std::string otlp_body(Json::Array spans, NodeId node, const std::string& region) {
    const Json::Array resource{
        attribute("service.name", "distkv"), attribute("service.version", base::kVersion),
        attribute("service.instance.id", to_string(node)), attribute("cloud.region", region)};
    Json scopes =
        list_of_one({{"scope", Json::Object{{"name", "distkv"}}}, {"spans", std::move(spans)}});
    Json resources = list_of_one(
        {{"resource", Json::Object{{"attributes", resource}}}, {"scopeSpans", std::move(scopes)}});
    return Json(Json::Object{{"resourceSpans", std::move(resources)}}).line();
}

}  // namespace distkv::node
