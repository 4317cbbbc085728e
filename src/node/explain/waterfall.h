// Puts the steps of a request in words: what each layer has decided and why, how long that took,
// and how much of the time light needs in fibre.
//
// Each microsecond of the request counts for exactly one step. The time before an attempt is
// attributed to the router, and the time after the last attempt to the reply.
#pragma once

#include "directory/state.h"
#include "node/explain/recorder.h"

namespace distkv::node {

// Names and places come from the directory as it is now. `distance_share` scales the distances.
admin::Waterfall waterfall_of(const KeptRequest& request, const directory::State& directory,
                              double distance_share);

// A line for each step, and one for the total.
std::vector<std::string> lines_of(const admin::Waterfall& waterfall);

// Waterfalls as OpenTelemetry spans, in the JSON encoding of OTLP. A request is a span of the kind
// server, and each step is a span within it.

// The request continues its caller's trace, if it has one. Otherwise its id is that of the trace.
void add_spans(const KeptRequest& request, const admin::Waterfall& waterfall,
               wire::Json::Array& spans);

// Returns the body of a POST to /v1/traces.
std::string otlp_body(wire::Json::Array spans, NodeId node, const std::string& region);

}  // namespace distkv::node
