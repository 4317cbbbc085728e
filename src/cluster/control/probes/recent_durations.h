// The durations that were measured in the last two minutes, for their percentiles. A histogram
// would need 90 series in Prometheus for each set of labels, and ends at 17 seconds.
#pragma once

#include "time/instant.h"

namespace distkv::control {

struct Percentiles {
    Duration p50;
    Duration p99;
};

class RecentDurations {
public:
    static constexpr Duration kKeptFor = std::chrono::minutes(2);
    static constexpr std::size_t kSamplesMax = 1024;

    void add(MonoTime now, Duration measured) {
        samples_.emplace_back(now, measured);
        while (samples_.size() > kSamplesMax || now - samples_.front().first > kKeptFor) {
            samples_.pop_front();
        }
    }

    // Returns nullopt without a recent sample.
    [[nodiscard]] std::optional<Percentiles> percentiles(MonoTime now) const {
        std::vector<Duration> all;
        for (const auto& [at, measured] : samples_) {
            if (now - at <= kKeptFor) {
                all.push_back(measured);
            }
        }
        if (all.empty()) {
            return std::nullopt;
        }
        std::ranges::sort(all);
        return Percentiles{all[all.size() / 2], all[all.size() * 99 / 100]};
    }

private:
    std::deque<std::pair<MonoTime, Duration>> samples_;
};

}  // namespace distkv::control
