// Says how long work with a tenth of a reactor (World::pace) must rest after a step. Pure.
#pragma once

#include "time/instant.h"

namespace distkv::os {

class Pacer {
public:
    // Notes time in which the reactor has slept, or has run a paced step.
    void note_spare(MonoTime from, MonoTime until) {
        spare_ += until - from;
        if (const Duration window = until - window_began_; window >= kWindow) {
            load_ = 100 * (window - std::min(spare_, window)) / window;
            window_began_ = until;
            spare_ = {};
        }
    }

    [[nodiscard]] Duration rest_after(Duration step) const {
        return std::min(kRestMax, 9 * step * std::min(load_, kBusyLoad) / kBusyLoad);
    }

private:
    static constexpr Duration kWindow = std::chrono::milliseconds(50);
    // A reactor under full load still sleeps a lot: it waits for its disk and its peers.
    static constexpr std::int64_t kBusyLoad = 25;
    // A step may seem long only because the process was stopped.
    static constexpr Duration kRestMax = std::chrono::milliseconds(100);

    MonoTime window_began_{};
    Duration spare_{};       // Since then.
    std::int64_t load_ = 0;  // Percent of the last window that other work took.
};

}  // namespace distkv::os
