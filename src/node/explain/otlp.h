// Waterfalls as OpenTelemetry spans, in the JSON encoding of OTLP. A request is a span of the kind
// server, and each step is a span within it.
#pragma once

#include "node/explain/recorder.h"

namespace distkv::node {

// The request continues its caller's trace, if it has one. Otherwise its id is that of the trace.
void add_spans(const KeptRequest& request, const admin::Waterfall& waterfall,
               wire::Json::Array& spans);

// Returns the body of a POST to /v1/traces.
std::string otlp_body(wire::Json::Array spans, NodeId node, const std::string& region);

}  // namespace distkv::node
