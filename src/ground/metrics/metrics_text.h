// Writes metrics in the text format of Prometheus (exposition 0.0.4). Begin a family once, then
// write all its samples:
//
//     text.family("distkv_connections", Kind::kGauge, "Clients that are connected.");
//     text.sample({{"protocol", "resp"}}, open);
//
//     # HELP distkv_connections Clients that are connected.
//     # TYPE distkv_connections gauge
//     distkv_connections{protocol="resp"} 7
//
// A name gives the unit, and that of a counter ends in _total: distkv_log_bytes_total,
// distkv_request_seconds.
#pragma once

#include <concepts>
#include <cstdint>
#include <initializer_list>
#include <set>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "metrics/histogram.h"

namespace distkv::metrics {

inline constexpr base::ByteView kMetricsContentType = "text/plain; version=0.0.4; charset=utf-8";

enum class Kind : std::uint8_t { kCounter, kGauge, kHistogram };

struct Label {
    base::ByteView name;
    base::ByteView value;  // UTF-8.
};
using Labels = std::initializer_list<Label>;

class MetricsText {
public:
    // Each name once: Prometheus drops everything when a family comes twice.
    void family(base::ByteView name, Kind kind, base::ByteView help);

    template <class Number>
        requires std::integral<Number> || std::floating_point<Number>
    void sample(Labels labels, Number value) {
        CHECK(kind_ != Kind::kHistogram);
        line({}, labels, {}, static_cast<double>(value));
    }
    void sample(Labels labels, const Histogram& histogram);

    [[nodiscard]] base::Bytes take() && { return std::move(out_); }

private:
    void line(base::ByteView suffix, Labels labels, base::ByteView end_of_bucket, double value);

    base::Bytes out_;
    base::Bytes name_;
    std::set<base::Bytes> names_;
    Kind kind_ = Kind::kGauge;
};

}  // namespace distkv::metrics
