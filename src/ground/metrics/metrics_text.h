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
#include <initializer_list>

#include "metrics/histogram.h"

namespace distkv::metrics {

inline constexpr ByteView kMetricsContentType = "text/plain; version=0.0.4; charset=utf-8";

// A peak is a gauge of which add() takes the highest value, and not the sum.
enum class Kind : std::uint8_t { kCounter, kGauge, kPeak, kHistogram };

struct Label {
    ByteView name;
    ByteView value;  // UTF-8.
};
using Labels = std::initializer_list<Label>;

class MetricsText {
public:
    // Each name once: Prometheus drops everything when a family comes twice.
    void family(ByteView name, Kind kind, ByteView help);

    template <class Number>
        requires std::integral<Number> || std::floating_point<Number>
    void sample(Labels labels, Number value) {
        CHECK(families_.back().kind != Kind::kHistogram);
        line({}, labels, {}, static_cast<double>(value));
    }
    void sample(Labels labels, const Histogram& histogram);

    // Writes a family with one sample.
    void one(ByteView name, Kind kind, ByteView help, std::uint64_t value) {
        family(name, kind, help);
        sample({}, value);
    }
    // Prometheus expects durations in seconds.
    void one(ByteView name, Kind kind, ByteView help, Duration value) {
        family(name, kind, help);
        sample({}, time::to_seconds(value));
    }

    // Adds the samples of another reactor. This text must have all its families.
    void add(const MetricsText& other);

    [[nodiscard]] Bytes take() &&;

private:
    struct Sample {
        Bytes series;  // The name with the labels.
        double value = 0;
    };
    struct Family {
        Bytes name;
        Kind kind = Kind::kGauge;
        Bytes help;
        std::vector<Sample> samples = {};
    };

    void line(ByteView suffix, Labels labels, ByteView end_of_bucket, double value);

    std::vector<Family> families_;
};

}  // namespace distkv::metrics
