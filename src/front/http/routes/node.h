// What a node tells about itself over HTTP: /health, /metrics, /v1/problems/{kind}.
#pragma once

#include "http/route.h"
#include "metrics/metrics_text.h"
#include "service/service.h"

namespace distkv::http {

// What the server cannot know about its node. Any member may be null.
struct NodeHooks {
    // Says what is missing before clients can be served; empty if nothing.
    std::function<std::string()> waits_for = nullptr;
    // Says what operators should look at although the node serves; empty if nothing.
    std::function<std::string()> warning = nullptr;
    // Adds families to those of the server.
    std::function<Task<void>(metrics::MetricsText& text)> add_metrics = nullptr;
};

// The service must outlive the routes.
std::vector<HttpRoute> node_routes(service::Service& service, NodeHooks node);

}  // namespace distkv::http
