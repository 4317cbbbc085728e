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
#include "time/instant.h"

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

// Chooses the time to stamp with while a forward leap of our own wall clock is unconfirmed.
//
// A hybrid clock never goes back, so one stamp taken from a wall that was an hour ahead for a
// moment would leave the node ahead, and refused by its peers, for that hour. So a forward jump
// beyond a limit (ClockWatch measures jumps against the monotonic clock) is held back: stamps go on
// as if the wall had not jumped, until a majority of clocks agrees with ours. If the jump was right
// (a machine that had started with a wrong date), that takes one round of probes; meanwhile
// stamps are behind, which is harmless.
//
// A wall that was wrong when the node started is not seen: there is nothing to compare it with.
class WallDoubt {
public:
    // A forward jump of up to `unquestioned` is taken at once.
    explicit WallDoubt(Duration unquestioned) : unquestioned_(unquestioned) {
        CHECK(unquestioned >= Duration(0));
    }

    // Call when our wall has moved by this much against our monotonic clock, beyond its drift.
    void jumped(Duration by);

    // Call when a majority of clocks agrees with ours, or there is no other clock.
    void confirmed() { held_back_ = Duration(0); }

    [[nodiscard]] bool doubted() const { return held_back_ > Duration(0); }
    [[nodiscard]] WallTime stamping(WallTime wall) const { return wall - held_back_; }

private:
    Duration unquestioned_;
    Duration held_back_{0};
};

}  // namespace distkv::time
