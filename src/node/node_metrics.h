// Writes the node's metrics, other than those of service/counters.h, in the format of Prometheus.
#pragma once

#include "admin/status/region_watch.h"
#include "audit/notary.h"
#include "metrics/metrics_text.h"
#include "node/assembly.h"

namespace distkv::node {

Task<void> write_reactor_metrics(const Running& node, metrics::MetricsText& text);
// Writes those that only the first reactor has.
Task<void> write_node_metrics(const Running& node, admin::RegionWatch& watch,
                              metrics::MetricsText& text);

void write_signing(const Running& node, const audit::Notary& notary, metrics::MetricsText& text);
void write_secrets(const Running& node, const admin::TlsFacts& tls, metrics::MetricsText& text);

}  // namespace distkv::node
