// `distkv clock`: what time it is, how certain that is, and by which source.
#pragma once

#include "cli/output.h"
#include "time/clock_sources.h"

namespace distkv::cli {

struct ClockQuestion {
    std::optional<Duration> declared;
    Duration limit = time::EpsilonOptions{}.limit;
};

// What this machine shows at one moment.
struct MachineClock {
    time::ClockReadings readings;
    MonoTime mono;
    WallTime wall;
};

inline constexpr Duration kClockLimitMax = std::chrono::hours(1);

// Exit code 1 when there is no epsilon that can be trusted.
Exit show_clock(const ClockQuestion& question, const MachineClock& machine, const Output& output);

Exit run_clock(const ClockQuestion& question, const Output& output);

}  // namespace distkv::cli
