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

#include "time/drift.h"
#include "time/instant.h"
#include "time/interval.h"

namespace distkv::time {

// One line of `chronyc -c tracking`: fourteen fields with commas between them.
//
//     A9FEA97B,169.254.169.123,4,1700000000.123456789,0.000012345,-0.000004001,0.000100000,
//     -12.345,0.001,0.050,0.000480000,0.000230000,16.1,Normal
//
// reference id, its name, stratum, reference time (Unix seconds), system time offset, last offset,
// RMS offset (seconds), frequency, residual frequency, skew (ppm), root delay, root dispersion,
// update interval (seconds), leap status.

enum class LeapStatus : std::uint8_t { kNormal, kInsertSecond, kDeleteSecond, kNotSynchronised };

std::string_view name_of(LeapStatus leap);

struct ChronyReading {
    std::string reference;
    std::uint32_t stratum = 0;
    WallTime reference_time;  // When the clock was last corrected.
    Duration offset{0};       // Of the system clock from chrony's best estimate.
    Duration root_delay{0};
    Duration root_dispersion{0};
    Duration update_interval{0};
    LeapStatus leap = LeapStatus::kNotSynchronised;
    MonoTime read_at;  // When chronyc was asked; the caller supplies it.

    // The bound of RFC 5905: |offset| + root dispersion + root delay / 2.
    [[nodiscard]] Duration root_distance() const;
};

Result<ChronyReading> parse_chrony(std::string_view csv_line, MonoTime read_at);

// The shared-memory segment that the ClockBound daemon keeps (/var/run/clockbound/shm0), version 2
// of its published layout. All fields in the byte order of the machine, which is little-endian
// here:
//
//      0  u32[2] magic 41 4D 5A 4E, 43 42 02 00      48  i64 bound, nanoseconds
//      8  u32    size of the segment                 56  u64 disruption marker
//     12  u16    version, 2                          64  u32 max drift, parts per billion
//     14  u16    generation: 0 not yet written,      68  i32 status
//                odd while the writer is writing     72  u8  disruption support enabled
//     16  i64[2] as_of: seconds, nanoseconds         73  padding to 80
//     32  i64[2] void_after: seconds, nanoseconds
//
// Both times are of CLOCK_MONOTONIC (its coarse reading: up to a tick early, which only makes a
// bound look older), so the MonoTime they are compared with must come from that clock.
//
// The segment is a seqlock: a reader checks the generation before and after it copies the bytes,
// and retries if it was odd or has changed. Only this parser knows the offset of the generation.

enum class ClockBoundStatus : std::uint8_t { kUnknown, kSynchronized, kFreeRunning, kDisrupted };

std::string_view name_of(ClockBoundStatus status);

struct ClockBoundReading {
    std::uint16_t generation = 0;
    MonoTime as_of;
    MonoTime void_after;
    Duration bound{0};  // At as_of; grows by max_drift since.
    std::uint64_t disruption_marker = 0;
    Drift max_drift;
    ClockBoundStatus status = ClockBoundStatus::kUnknown;
    bool disruption_support = false;
};

inline constexpr std::size_t kClockBoundSegmentBytes = 80;

// Parses one copy of the segment. Fails with kRetry while the writer is active, and with kCorrupt
// if it is no such segment. Two copies with the same generation bracket a consistent one.
Result<ClockBoundReading> parse_clockbound(ByteView segment);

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
