// Decides which bound on the error of this machine's wall clock can be trusted. Code that may read
// files and run programs gathers the readings; this file only judges them.
//
// The first trustworthy source in this order wins. A silent source (absent, stale, void) is
// skipped. A source that speaks against the clock (disrupted, not synchronised, over the limit)
// ends the search, because a weaker source cannot refute it:
//   1. the ClockBound segment: a daemon that keeps a sound bound,
//   2. chrony's root distance,
//   3. a bound the operator declares, and answers for.
// The kernel's own figure (ntp_adjtime) is shown to people but never trusted: systemd-timesyncd
// sets its maximum error to zero at every step, and a kernel that no daemon disciplines reports
// whatever was there last.
//
// Without a trustworthy bound, or with one over the limit, the answer is an error that says why and
// what can be done: promises about wall time (commit-wait) stop. Leases and bounded reads rest on
// monotonic drift and go on.
#pragma once

#include "time/chrony.h"
#include "time/clockbound.h"
#include "time/drift.h"
#include "time/interval.h"

namespace distkv::time {

enum class ClockSource : std::uint8_t { kClockBound, kChrony, kDeclared, kKernel };

std::string_view name_of(ClockSource source);

struct KernelReading {
    bool synchronised = false;  // ntp_adjtime did not answer TIME_ERROR, STA_UNSYNC is not set.
    Duration error_max{0};      // maxerror
    bool timesyncd_seen = false;
};

// A source that could not be read carries the reason: "no /var/run/clockbound/shm0".
struct ClockReadings {
    Result<ClockBoundReading> clockbound = fail(Errc::kNotFound, "was not looked for");
    Result<ChronyReading> chrony = fail(Errc::kNotFound, "was not looked for");
    Result<KernelReading> kernel = fail(Errc::kNotFound, "was not looked for");
    // The current marker of a VMClock device. If it differs from the segment's marker, the virtual
    // machine has been moved since.
    std::optional<std::uint64_t> disruption_marker;
};

struct EpsilonOptions {
    // Above this bound, the node makes no promises about wall time.
    Duration limit = 250ms;
    // How fast this machine's clock may drift between corrections.
    Drift drift = kServerDrift;
    // The part of the drift that chrony itself adds to the root dispersion: its `maxclockerror`.
    Drift chrony_maxclockerror = ppm(1);
    // An older chrony reading is ignored.
    Duration chrony_age_max = 10min;
    // A bound that the operator declares.
    std::optional<Duration> declared;
};

// A bound that was true at `as_of` and grows.
struct Epsilon {
    Duration bound{0};
    MonoTime as_of;
    MonoTime void_after = MonoTime::max();
    Drift drift;
    Duration limit{0};
    ClockSource source = ClockSource::kDeclared;
    std::string why;

    // Returns the bound at `now`. Fails with kRetry if it is void or over the limit by then.
    [[nodiscard]] Result<Duration> at(MonoTime now) const;
};

struct SourceVerdict {
    ClockSource source;
    bool trusted = false;
    std::string why;  // The reason, whether trusted or not.
};

struct SourcesVerdict {
    std::vector<SourceVerdict> sources;  // In the order above, then the kernel.
    Result<Epsilon> epsilon;
};

// Returns the verdict on every source, for display.
SourcesVerdict judge_sources(const ClockReadings& readings, const EpsilonOptions& options,
                             MonoTime now, WallTime wall);

}  // namespace distkv::time
