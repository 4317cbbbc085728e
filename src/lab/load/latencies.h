// A histogram of latencies. A bucket is at most a thirty-second as wide as its values. That is
// exact enough for people, and cheap enough for a million operations a second.
//
//     bucket   0 .. 31      one nanosecond each
//             32 .. 63      32 ns to 63 ns
//             64 .. 95      64 ns to 127 ns, and so on: 32 buckets for each doubling
#pragma once

#include "time/instant.h"

namespace distkv::load {

class Latencies {
public:
    void add(Duration latency) {
        ++buckets_[bucket_of(latency)];
        ++count_;
    }
    void add(const Latencies& others);
    void subtract(const Latencies& earlier);

    [[nodiscard]] std::uint64_t count() const { return count_; }

    // The quantile (0.99 for p99), rounded up to the end of its bucket. Zero if there is no value.
    [[nodiscard]] Duration at_share(double share) const;

private:
    static constexpr std::size_t kBuckets = 1280;  // The last one ends after 4.9 hours.

    static std::size_t bucket_of(Duration latency);
    static Duration end_of(std::size_t bucket);

    std::vector<std::uint64_t> buckets_ = std::vector<std::uint64_t>(kBuckets);
    std::uint64_t count_ = 0;
};

}  // namespace distkv::load
