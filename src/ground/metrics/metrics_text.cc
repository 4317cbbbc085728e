#include "metrics/metrics_text.h"

namespace distkv::metrics {

namespace {

bool is_name(ByteView name) {
    return !name.empty() && (name[0] < '0' || name[0] > '9') &&
           std::ranges::all_of(name, [](char each) {
               return (each >= 'a' && each <= 'z') || (each >= 'A' && each <= 'Z') ||
                      (each >= '0' && each <= '9') || each == '_';
           });
}

ByteView name_of(Kind kind) {
    switch (kind) {
        case Kind::kCounter:
            return "counter";
        case Kind::kGauge:
        case Kind::kPeak:
            return "gauge";
        case Kind::kHistogram:
            break;
    }
    return "histogram";
}

void append_escaped(Bytes& out, ByteView text, bool in_quotes) {
    for (const char each : text) {
        if (each == '\n') {
            out += "\\n";
            continue;
        }
        if (each == '\\' || (in_quotes && each == '"')) {
            out += '\\';
        }
        out += each;
    }
}

// Whole numbers without an exponent, which people read more easily.
void append_number(Bytes& out, double value) {
    constexpr double kExactMax = 9'007'199'254'740'992;  // 2^53
    char text[32];
    const bool whole = std::abs(value) <= kExactMax && value == std::floor(value);
    const char* end =
        whole ? std::to_chars(text, text + sizeof text, static_cast<std::int64_t>(value)).ptr
              : std::to_chars(text, text + sizeof text, value).ptr;
    if (std::isfinite(value)) {
        out.append(text, end - text);
    } else {
        out += std::isnan(value) ? "NaN" : value > 0 ? "+Inf" : "-Inf";
    }
}

void append_label(Bytes& out, char before, const Label& label) {
    CHECK(is_name(label.name), label.name);
    out += before;
    out += label.name;
    out += "=\"";
    append_escaped(out, label.value, true);
    out += '"';
}

}  // namespace

void MetricsText::family(ByteView name, Kind kind, ByteView help) {
    CHECK(is_name(name), name);
    CHECK(std::ranges::count(families_, name, &Family::name) == 0, name);
    families_.push_back({Bytes(name), kind, Bytes(help)});
}

void MetricsText::line(ByteView suffix, Labels labels, ByteView end_of_bucket, double value) {
    Bytes series = families_.back().name + Bytes(suffix);
    char before = '{';
    for (const Label& label : labels) {
        append_label(series, before, label);
        before = ',';
    }
    if (!end_of_bucket.empty()) {
        append_label(series, before, {.name = "le", .value = end_of_bucket});
        before = ',';
    }
    series += before == ',' ? "}" : "";
    families_.back().samples.push_back({std::move(series), value});
}

void MetricsText::add(const MetricsText& other) {
    for (const Family& theirs : other.families_) {
        const auto ours = std::ranges::find(families_, theirs.name, &Family::name);
        CHECK(ours != families_.end(), theirs.name);
        for (const Sample& sample : theirs.samples) {
            const auto same = std::ranges::find(ours->samples, sample.series, &Sample::series);
            if (same == ours->samples.end()) {
                ours->samples.push_back(sample);
            } else {
                same->value = ours->kind == Kind::kPeak ? std::max(same->value, sample.value)
                                                        : same->value + sample.value;
            }
        }
    }
}

Bytes MetricsText::take() && {
    Bytes out;
    for (const Family& family : families_) {
        append_escaped(out += "# HELP " + family.name + ' ', family.help, false);
        out += "\n# TYPE " + family.name + ' ' + Bytes(name_of(family.kind)) + '\n';
        for (const Sample& sample : family.samples) {
            append_number(out += sample.series + ' ', sample.value);
            out += '\n';
        }
    }
    return out;
}

void MetricsText::sample(Labels labels, const Histogram& histogram) {
    CHECK(families_.back().kind == Kind::kHistogram);
    std::uint64_t so_far = 0;
    for (std::size_t bucket = 0; bucket < Histogram::kBuckets; ++bucket) {
        so_far += histogram.count_in(bucket);
        Bytes end;
        append_number(end, bucket + 1 < Histogram::kBuckets
                               ? time::to_seconds(Histogram::end_of(bucket))
                               : HUGE_VAL);
        line("_bucket", labels, end, static_cast<double>(so_far));
    }
    line("_sum", labels, {}, time::to_seconds(histogram.sum()));
    line("_count", labels, {}, static_cast<double>(so_far));
}

}  // namespace distkv::metrics
