// Latencies and counters, and the text in which Prometheus reads them.
//
// There is no registry of metrics, and nothing is shared between threads. Each reactor counts in
// plain members of its own objects, which costs a request almost nothing. When Prometheus asks,
// each reactor writes its figures into a MetricsText, and these are added up. All histograms have
// the same buckets, so they can be added too.
//
//   histogram.h     a latency histogram with four buckets for each doubling
//   metrics_text.h  families and samples in Prometheus's text format
#pragma once
