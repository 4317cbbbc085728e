// The clock of a simulated node. The oscillator runs a little fast or slow for the life of the
// machine (drift, within what is declared); the wall clock sits on top of it with an offset that
// faults change, and may freeze. A crash of the node does not stop it.
#pragma once

#include "sim/true_time.h"
#include "time/instant.h"

namespace distkv::sim {

class Clock {
public:
    struct Options {
        std::int64_t drift_ppb = 0;  // Parts per billion, positive is fast.
        Duration offset{};           // Of the wall clock, at the beginning.
        Duration mono_at_start{};    // Machines have been up for different times.
    };
    explicit Clock(Options options) : options_(options), offset_(options.offset) {}

    [[nodiscard]] MonoTime mono(TrueTime at) const;
    [[nodiscard]] WallTime wall(TrueTime at) const;

    // The first moment at which mono() is at least `reading`.
    [[nodiscard]] TrueTime when_mono(MonoTime reading) const;

    // How far the wall clock is ahead of the truth.
    [[nodiscard]] Duration error(TrueTime at) const { return wall(at) - true_wall(at); }

    void jump(Duration by);
    void freeze(TrueTime at);
    void thaw(TrueTime at);  // Goes on from where it stood.
    void correct(TrueTime at);
    void reboot(TrueTime at);  // The monotonic clock starts again; the wall clock has a battery.
    [[nodiscard]] bool frozen() const { return frozen_at_.has_value(); }

private:
    [[nodiscard]] Duration oscillator(TrueTime at) const;  // Elapsed time by this clock.

    Options options_;
    Duration offset_;
    std::optional<WallTime> frozen_at_;
};

}  // namespace distkv::sim
