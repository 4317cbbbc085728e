// A latency histogram with four buckets for each doubling, so a quantile read from it is off by at
// most a quarter. Recording takes a handful of instructions.
//
//     0 .. 4.1 us | .. 5.1 | .. 6.1 | .. 7.2 | .. 8.2 | .. 10.2 | ...  .. 17.2 s | longer
//
// As in Prometheus, a bucket includes its upper end.
#pragma once

#include "time/instant.h"

namespace distkv::metrics {

class Histogram {
public:
    // Durations shorter than a system call, or very long ones, need no finer buckets.
    static constexpr unsigned kShortestBits = 12;  // Of nanoseconds.
    static constexpr unsigned kLongestBits = 34;
    static constexpr unsigned kStepBits = 2;

    // Plus two: the first bucket holds all shorter durations, the last all longer ones.
    static constexpr std::size_t kBuckets =
        2 + (std::size_t{kLongestBits - kShortestBits} << kStepBits);

    void record(Duration took, std::uint64_t times = 1) {
        const auto nanos = static_cast<std::uint64_t>(std::max<std::int64_t>(took.count(), 0));
        counts_[bucket_of(nanos)] += times;
        nanos_ += nanos * times;
    }

    void add(const Histogram& other) {
        for (std::size_t bucket = 0; bucket < kBuckets; ++bucket) {
            counts_[bucket] += other.counts_[bucket];
        }
        nanos_ += other.nanos_;
    }

    [[nodiscard]] std::uint64_t count_in(std::size_t bucket) const { return counts_[bucket]; }
    [[nodiscard]] Duration sum() const { return Duration(static_cast<std::int64_t>(nanos_)); }

    // The upper bound of a bucket. The last bucket has none.
    static constexpr Duration end_of(std::size_t bucket) {
        const std::uint64_t steps = (std::uint64_t{1} << kStepBits) + (bucket & kStepMask);
        return Duration(static_cast<std::int64_t>(
            steps << (kShortestBits - kStepBits + (bucket >> kStepBits))));
    }

private:
    static constexpr std::uint64_t kStepMask = (std::uint64_t{1} << kStepBits) - 1;

    static constexpr std::size_t bucket_of(std::uint64_t nanos) {
        if (nanos <= std::uint64_t{1} << kShortestBits) {
            return 0;
        }
        const std::uint64_t below = nanos - 1;  // An end belongs to the bucket that it ends.
        const auto doublings = static_cast<unsigned>(std::bit_width(below)) - 1;
        if (doublings >= kLongestBits) {
            return kBuckets - 1;
        }
        const std::uint64_t step = (below >> (doublings - kStepBits)) & kStepMask;
        return 1 + (std::size_t{doublings - kShortestBits} << kStepBits) + step;
    }

    std::array<std::uint64_t, kBuckets> counts_{};
    std::uint64_t nanos_ = 0;  // Enough for 500 years.
};

}  // namespace distkv::metrics
