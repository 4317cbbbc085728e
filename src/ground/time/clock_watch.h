// Watches this machine's own wall clock against its own monotonic clock, and says when it has
// jumped: moved by more than its declared drift allows.
//
// Between two jumps, for any two readings fed: |change of (wall - mono)| <= drift x (mono between
// them) + tolerance. Comparing with the last reading alone would let a clock creep away by the
// tolerance each time, so a reading is compared with all readings since the last jump. Each of
// those allows a straight line, so the lowest and the highest line stand for all of them.
//
// Feed it before every stamp, so that no stamp comes from an unnoticed leap. Take the readings
// together: mono, wall, mono again, and repeat if the two monos are far apart.
#pragma once

#include "time/drift.h"

namespace distkv::time {

struct ClockWatchOptions {
    // Of the wall against the monotonic clock of the same machine.
    Drift drift = kServerDrift;
    // Two clocks cannot be read at exactly the same moment.
    Duration tolerance = 1us;
};

class ClockWatch {
public:
    explicit ClockWatch(ClockWatchOptions options = {}) : options_(options) {}

    // Returns the jump of the wall beyond what drift allows, if any. Negative is backwards.
    std::optional<Duration> feed(MonoTime mono, WallTime wall);

private:
    struct Reading {
        MonoTime mono;
        Duration lead;  // wall - mono
    };

    ClockWatchOptions options_;
    std::optional<Reading> lowest_;   // The reading that gives the tightest upper limit now.
    std::optional<Reading> highest_;  // The reading that gives the tightest lower limit now.
};

}  // namespace distkv::time
