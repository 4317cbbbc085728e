#include "metrics/metrics_text.h"

#include <gtest/gtest.h>

namespace distkv::metrics {
namespace {

TEST(MetricsText, IsWhatPrometheusReads) {
    MetricsText text;
    text.family("distkv_connections", Kind::kGauge, "Open client connections.");
    text.sample({{"protocol", "resp"}}, 7U);
    text.sample({{"protocol", "http"}, {"region", "eu-west"}}, std::uint64_t{12'000'000});
    text.family("distkv_clock_offset_seconds", Kind::kGauge, "Two\nlines and a \\ and a \".");
    text.sample({}, -0.00025);
    text.family("distkv_errors_total", Kind::kCounter, "Errors.");
    text.sample({{"what", "a \"b\" \\ c\nd"}}, 0);
    EXPECT_EQ(std::move(text).take(),
              "# HELP distkv_connections Open client connections.\n# TYPE distkv_connections "
              "gauge\ndistkv_connections{protocol=\"resp\"} "
              "7\ndistkv_connections{protocol=\"http\",region=\"eu-west\"} 12000000\n# HELP "
              "distkv_clock_offset_seconds Two\\nlines and a \\\\ and a \".\n# TYPE "
              "distkv_clock_offset_seconds gauge\ndistkv_clock_offset_seconds -0.00025\n# HELP "
              "distkv_errors_total Errors.\n# TYPE distkv_errors_total "
              "counter\ndistkv_errors_total{what=\"a \\\"b\\\" \\\\ c\\nd\"} 0\n");
}

TEST(MetricsText, NumbersThatAreNone) {
    MetricsText text;
    text.family("a", Kind::kGauge, "");
    text.sample({}, std::nan(""));
    text.sample({}, HUGE_VAL);
    text.sample({}, -HUGE_VAL);
    text.sample({}, 1e300);
    EXPECT_EQ(std::move(text).take(),
              "# HELP a \n# TYPE a gauge\na NaN\na +Inf\na -Inf\na 1e+300\n");
}

TEST(MetricsText, AHistogramCountsWhatIsNotLonger) {
    Histogram histogram;
    histogram.record(1us);
    histogram.record(6us, 2);
    histogram.record(100s);
    MetricsText text;
    text.family("distkv_request_seconds", Kind::kHistogram, "How long requests take.");
    text.sample({{"kind", "read"}}, histogram);
    const Bytes all = std::move(text).take();
    for (const char* line : {
             "\ndistkv_request_seconds_bucket{kind=\"read\",le=\"4.096e-06\"} 1\n",
             "\ndistkv_request_seconds_bucket{kind=\"read\",le=\"5.12e-06\"} 1\n",
             "\ndistkv_request_seconds_bucket{kind=\"read\",le=\"6.144e-06\"} 3\n",
             "\ndistkv_request_seconds_bucket{kind=\"read\",le=\"17.179869184\"} 3\n",
             "\ndistkv_request_seconds_bucket{kind=\"read\",le=\"+Inf\"} 4\n",
             "\ndistkv_request_seconds_sum{kind=\"read\"} 100.000013\n",
             "\ndistkv_request_seconds_count{kind=\"read\"} 4\n",
         }) {
        EXPECT_TRUE(all.contains(line)) << line << all;
    }
    EXPECT_EQ(std::ranges::count(all, '\n'), static_cast<std::ptrdiff_t>(Histogram::kBuckets) + 4);
}

}  // namespace
}  // namespace distkv::metrics
