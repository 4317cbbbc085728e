#include "load/latencies.h"

namespace distkv::load {

namespace {

constexpr unsigned kStepBits = 5;  // 32 buckets for each doubling.
constexpr std::uint64_t kSteps = std::uint64_t{1} << kStepBits;

}  // namespace

std::size_t Latencies::bucket_of(Duration latency) {
    const auto ns = static_cast<std::uint64_t>(std::max<std::int64_t>(0, latency.count()));
    if (ns < kSteps) {
        return ns;
    }
    const unsigned doublings = static_cast<unsigned>(std::bit_width(ns)) - 1 - kStepBits;
    return std::min<std::size_t>(kBuckets - 1, (doublings * kSteps) + (ns >> doublings));
}

Duration Latencies::end_of(std::size_t bucket) {
    if (bucket < kSteps) {
        return Duration(bucket);
    }
    const std::uint64_t doublings = (bucket / kSteps) - 1;
    const std::uint64_t step = kSteps + (bucket % kSteps);
    return Duration(((step + 1) << doublings) - 1);
}

void Latencies::add(const Latencies& others) {
    for (std::size_t i = 0; i < kBuckets; ++i) {
        buckets_[i] += others.buckets_[i];
    }
    count_ += others.count_;
}

void Latencies::subtract(const Latencies& earlier) {
    for (std::size_t i = 0; i < kBuckets; ++i) {
        const std::uint64_t gone = std::min(earlier.buckets_[i], buckets_[i]);
        buckets_[i] -= gone;
        count_ -= gone;
    }
}

Duration Latencies::at_share(double share) const {
    const auto wanted = static_cast<std::uint64_t>(std::ceil(share * static_cast<double>(count_)));
    std::uint64_t seen = 0;
    for (std::size_t i = 0; i < kBuckets; ++i) {
        seen += buckets_[i];
        if (seen >= wanted && seen > 0) {
            return end_of(i);
        }
    }
    return {};
}

}  // namespace distkv::load
