// Says how long work with a tenth of a reactor (World::pace) must rest after a step. Pure.
#pragma once

#include <algorithm>

#include "time/instant.h"

namespace distkv::os {

class Pacer {
public:
    // Notes time in which the reactor has slept, or has run a paced step.
    void note_spare(time::MonoTime from, time::MonoTime until) {
        spare_ += until - from;
        if (const time::Duration window = until - window_began_; window >= kWindow) {
            load_ = 100 * (window - std::min(spare_, window)) / window;
            window_began_ = until;
            spare_ = {};
        }
    }

    [[nodiscard]] time::Duration rest_after(time::Duration step) const {
        return std::min(kRestMax, 9 * step * std::min(load_, kBusyLoad) / kBusyLoad);
    }

private:
    static constexpr time::Duration kWindow = std::chrono::milliseconds(50);
    // A reactor under full load still sleeps a lot: it waits for its disk and its peers.
    static constexpr std::int64_t kBusyLoad = 25;
    // A step may seem long only because the process was stopped.
    static constexpr time::Duration kRestMax = std::chrono::milliseconds(100);

    time::MonoTime window_began_{};
    time::Duration spare_{};  // Since then.
    std::int64_t load_ = 0;   // Percent of the last window that other work took.
};

}  // namespace distkv::os
