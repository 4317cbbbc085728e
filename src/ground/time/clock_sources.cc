#include "time/clock_sources.h"

#include "time/text.h"

namespace distkv::time {
namespace {

constexpr std::size_t kFields = 14;
constexpr std::size_t kLineBytesMax = 1024;
constexpr double kBinaryNoise = 1e-3;        // In ns: the error of a decimal read as a double.
constexpr double kReportedSecondsMax = 9e9;  // Fits 64 bits of nanoseconds.

constexpr std::array<std::string_view, 4> kLeapNames{"Normal", "Insert second", "Delete second",
                                                     "Not synchronised"};

std::vector<std::string_view> split(std::string_view line) {
    std::vector<std::string_view> fields;
    for (;;) {
        const std::size_t comma = line.find(',');
        fields.push_back(line.substr(0, comma));
        if (comma == std::string_view::npos) {
            return fields;
        }
        line.remove_prefix(comma + 1);
    }
}

// Seconds as a decimal fraction. chronyc prints nanoseconds, which come back exactly; anything
// finer is rounded away from zero, because a bound must not lose any.
Result<Duration> seconds(std::string_view text, std::string_view name) {
    const double value = base::to_number<double>(text).value_or(NAN);
    if (!std::isfinite(value) || std::fabs(value) > kReportedSecondsMax) {
        return fail(Errc::kCorrupt, "chronyc tracking: " + std::string(name) + " is '" +
                                        std::string(text) + "', not a number of seconds");
    }
    const double nanos = value * std::nano::den;
    const double whole = std::round(nanos);
    if (std::fabs(nanos - whole) < kBinaryNoise) {
        return Duration(static_cast<std::int64_t>(whole));
    }
    return Duration(static_cast<std::int64_t>(nanos < 0 ? std::floor(nanos) : std::ceil(nanos)));
}

Result<LeapStatus> leap_status(std::string_view text) {
    for (std::size_t i = 0; i < kLeapNames.size(); ++i) {
        if (kLeapNames[i] == text) {
            return static_cast<LeapStatus>(i);
        }
    }
    return fail(Errc::kCorrupt,
                "chronyc tracking: unknown leap status '" + std::string(text) + "'");
}

}  // namespace

std::string_view name_of(LeapStatus leap) {
    return kLeapNames[static_cast<std::size_t>(leap)];
}

Duration ChronyReading::root_distance() const {
    const Duration magnitude = offset < Duration::zero() ? -offset : offset;
    const Duration half_delay = root_delay / 2 + root_delay % 2;
    return saturating_add(saturating_add(magnitude, root_dispersion), half_delay);
}

Result<ChronyReading> parse_chrony(std::string_view csv_line, MonoTime read_at) {
    if (csv_line.size() > kLineBytesMax) {
        return fail(Errc::kCorrupt, "chronyc tracking: a line above 1024 bytes");
    }
    while (csv_line.ends_with('\n') || csv_line.ends_with('\r')) {
        csv_line.remove_suffix(1);
    }
    const std::vector<std::string_view> field = split(csv_line);
    if (field.size() != kFields) {
        return fail(Errc::kCorrupt, "chronyc tracking: {} fields instead of 14: '{}'", field.size(),
                    csv_line.substr(0, 80));
    }
    ChronyReading reading;
    reading.read_at = read_at;
    reading.reference = std::string(field[1].empty() ? field[0] : field[1]);
    const auto stratum = base::to_number<std::uint32_t>(field[2]);
    if (!stratum) {
        return fail(Errc::kCorrupt, "chronyc tracking: stratum is '" + std::string(field[2]) + "'");
    }
    reading.stratum = *stratum;
    reading.reference_time = WallTime(TRY(seconds(field[3], "reference time")));
    reading.offset = TRY(seconds(field[4], "system time offset"));
    reading.root_delay = TRY(seconds(field[10], "root delay"));
    reading.root_dispersion = TRY(seconds(field[11], "root dispersion"));
    reading.update_interval = TRY(seconds(field[12], "update interval"));
    reading.leap = TRY(leap_status(field[13]));
    if (reading.root_delay < Duration::zero() || reading.root_dispersion < Duration::zero()) {
        return fail(Errc::kCorrupt, "chronyc tracking: a negative root delay or dispersion");
    }
    return reading;
}

namespace {

// As the two 32-bit words of the published layout; some writers store the bytes in the printed
// order, others the words in the machine's. Version and size tell the rest, so both are accepted.
constexpr std::string_view kMagicAsBytes("\x41\x4d\x5a\x4e\x43\x42\x02\x00", 8);
constexpr std::string_view kMagicAsWords("\x4e\x5a\x4d\x41\x00\x02\x42\x43", 8);

constexpr std::uint16_t kVersion = 2;
constexpr std::int64_t kNanosPerSecond = 1'000'000'000;
// The end of what fits into 64 bits of nanoseconds; the daemon writes smaller numbers.
constexpr std::int64_t kSecondsMax = INT64_MAX / kNanosPerSecond - 1;
constexpr Duration kBoundMax = 24h;

Result<MonoTime> timespec(base::Decoder& in, std::string_view name) {
    const auto seconds = static_cast<std::int64_t>(TRY(in.fixed<std::uint64_t>()));
    const auto nanos = static_cast<std::int64_t>(TRY(in.fixed<std::uint64_t>()));
    if (seconds < 0 || seconds > kSecondsMax || nanos < 0 || nanos >= kNanosPerSecond) {
        return fail(Errc::kCorrupt, "clockbound segment: {} is no time: {}s {}ns", name, seconds,
                    nanos);
    }
    return MonoTime(Duration(seconds * kNanosPerSecond + nanos));
}

Result<std::uint16_t> header(base::Decoder& in, std::size_t segment_bytes) {
    const std::uint64_t magic = TRY(in.fixed<std::uint64_t>());
    const std::string_view magic_bytes(reinterpret_cast<const char*>(&magic), sizeof magic);
    if (magic_bytes != kMagicAsBytes && magic_bytes != kMagicAsWords) {
        return fail(Errc::kCorrupt, "clockbound segment: the magic number does not match");
    }
    const std::uint32_t declared_bytes = TRY(in.fixed<std::uint32_t>());
    const std::uint16_t version = TRY(in.fixed<std::uint16_t>());
    const std::uint16_t generation = TRY(in.fixed<std::uint16_t>());
    if (version != kVersion) {
        return fail(Errc::kCorrupt, "clockbound segment: version " + std::to_string(version) +
                                        "; this program reads version 2");
    }
    if (declared_bytes < kClockBoundSegmentBytes || segment_bytes < kClockBoundSegmentBytes) {
        return fail(Errc::kCorrupt,
                    "clockbound segment: {} bytes declared, {} there; version 2 has 80",
                    declared_bytes, segment_bytes);
    }
    if (generation == 0) {
        return fail(Errc::kRetry, "clockbound segment: the daemon has not written it yet");
    }
    if (generation % 2 == 1) {
        return fail(Errc::kRetry, "clockbound segment: the daemon is writing it just now");
    }
    return generation;
}

}  // namespace

std::string_view name_of(ClockBoundStatus status) {
    switch (status) {
        case ClockBoundStatus::kUnknown:
            return "unknown";
        case ClockBoundStatus::kSynchronized:
            return "synchronized";
        case ClockBoundStatus::kFreeRunning:
            return "free running";
        case ClockBoundStatus::kDisrupted:
            return "disrupted";
    }
    return "?";
}

Result<ClockBoundReading> parse_clockbound(ByteView segment) {
    base::Decoder in(segment);
    ClockBoundReading reading;
    reading.generation = TRY(header(in, segment.size()));
    reading.as_of = TRY(timespec(in, "as_of"));
    reading.void_after = TRY(timespec(in, "void_after"));
    reading.bound = Duration(static_cast<std::int64_t>(TRY(in.fixed<std::uint64_t>())));
    reading.disruption_marker = TRY(in.fixed<std::uint64_t>());
    reading.max_drift = Drift{TRY(in.fixed<std::uint32_t>())};
    const std::uint32_t status = TRY(in.fixed<std::uint32_t>());
    reading.disruption_support = TRY(in.fixed<std::uint8_t>()) != 0;
    if (reading.bound < Duration::zero() || reading.bound > kBoundMax) {
        return fail(Errc::kCorrupt, "clockbound segment: a bound of " +
                                        std::to_string(reading.bound.count()) + "ns");
    }
    if (status > static_cast<std::uint32_t>(ClockBoundStatus::kDisrupted)) {
        return fail(Errc::kCorrupt, "clockbound segment: unknown status " + std::to_string(status));
    }
    reading.status = static_cast<ClockBoundStatus>(status);
    return reading;
}

namespace {

// How the judgement of one source fails.
constexpr Errc kSilent = Errc::kNotFound;
constexpr Errc kAgainst = Errc::kRetry;

// Two clocks of one machine are not read at the same instant.
constexpr Duration kReadSlack = 1ms;

Drift minus(Drift a, Drift b) {
    return Drift{std::max<std::int64_t>(a.ppb - b.ppb, 0)};
}

Result<Epsilon> from_clockbound(const ClockReadings& readings, const EpsilonOptions& options,
                                MonoTime now) {
    if (!readings.clockbound) {
        return fail(kSilent, readings.clockbound.error().detail);
    }
    const ClockBoundReading& reading = *readings.clockbound;
    if (reading.disruption_support && readings.disruption_marker &&
        *readings.disruption_marker != reading.disruption_marker) {
        return fail(kAgainst, "this virtual machine was moved since the daemon's last reading");
    }
    if (now > reading.void_after) {
        return fail(kSilent, "the bound is void since " +
                                 to_text(distance(reading.void_after, now)) +
                                 ": is the daemon running?");
    }
    if (distance(now, reading.as_of) > kReadSlack) {
        return fail(kSilent, "the segment is from the future by " +
                                 to_text(distance(now, reading.as_of)) +
                                 ": left over from before a reboot?");
    }
    if (reading.status == ClockBoundStatus::kUnknown ||
        reading.status == ClockBoundStatus::kDisrupted) {
        return fail(reading.status == ClockBoundStatus::kUnknown ? kSilent : kAgainst,
                    "the daemon's status is '" + std::string(name_of(reading.status)) +
                        "': see its log and chronyc sources");
    }
    return Epsilon{.bound = reading.bound,
                   .as_of = std::min(reading.as_of, now),
                   .void_after = reading.void_after,
                   .drift = reading.max_drift,
                   .limit = options.limit,
                   .source = ClockSource::kClockBound,
                   .why = std::string(name_of(reading.status)) + ", bound " +
                          to_text(reading.bound) + " read " +
                          to_text(std::max(distance(reading.as_of, now), Duration::zero())) +
                          " ago"};
}

// chrony's dispersion already grows with its own idea of the drift (maxclockerror, 1 ppm unless
// configured), which is too optimistic for a bound; the rest of what we hold possible is added
// since the last correction.
Result<Epsilon> from_chrony(const ClockReadings& readings, const EpsilonOptions& options,
                            MonoTime now, WallTime wall) {
    if (!readings.chrony) {
        return fail(kSilent, readings.chrony.error().detail);
    }
    const ChronyReading& reading = *readings.chrony;
    const Duration age = distance(reading.read_at, now);
    if (age > options.chrony_age_max || age < -kReadSlack) {
        return fail(kSilent, "chrony was last asked " + to_text(age) + " ago; at most " +
                                 to_text(options.chrony_age_max) + " is allowed");
    }
    if (reading.stratum == 0 || reading.leap == LeapStatus::kNotSynchronised) {
        return fail(kAgainst, "chrony is not synchronised: see chronyc sources");
    }
    if (reading.leap != LeapStatus::kNormal) {
        return fail(kAgainst, "chrony announces a leap second ('" +
                                  std::string(name_of(reading.leap)) +
                                  "'): wall time will jump; configure leap smearing");
    }
    const Duration since_correction = distance(reading.reference_time, wall);
    if (saturating_add(since_correction, reading.root_distance()) < -kReadSlack) {
        return fail(kAgainst, "chrony's last correction lies " +
                                  to_text(saturating_sub(Duration::zero(), since_correction)) +
                                  " in the future: the wall clock was set back since");
    }
    const Duration before_reading =
        std::max(saturating_sub(since_correction, age), Duration::zero());
    const Duration added = minus(options.drift, options.chrony_maxclockerror).over(before_reading);
    return Epsilon{.bound = saturating_add(reading.root_distance(), added),
                   .as_of = std::min(reading.read_at, now),
                   .void_after = shifted(reading.read_at, options.chrony_age_max),
                   .drift = options.drift,
                   .limit = options.limit,
                   .source = ClockSource::kChrony,
                   .why = fmt::format("synchronised to {} (stratum {}), root distance {}, plus {} "
                                      "for drift since the last correction",
                                      reading.reference, reading.stratum,
                                      to_text(reading.root_distance()), to_text(added))};
}

Result<Epsilon> from_declared(const EpsilonOptions& options, MonoTime now) {
    if (!options.declared) {
        return fail(kSilent, "no bound is declared");
    }
    if (*options.declared < Duration::zero()) {
        return fail(kAgainst, "the declared bound is negative");
    }
    return Epsilon{.bound = *options.declared,
                   .as_of = now,
                   .drift = Drift{},  // The declared bound covers drift.
                   .limit = options.limit,
                   .source = ClockSource::kDeclared,
                   .why = "the operator declares " + to_text(*options.declared)};
}

SourceVerdict kernel_verdict(const Result<KernelReading>& kernel) {
    SourceVerdict verdict{ClockSource::kKernel, false, ""};
    if (!kernel) {
        verdict.why = kernel.error().detail;
        return verdict;
    }
    verdict.why = std::string(kernel->synchronised ? "synchronised" : "not synchronised") +
                  ", maximum error " + to_text(kernel->error_max);
    if (kernel->timesyncd_seen) {
        verdict.why += "; systemd-timesyncd sets that figure to zero, so it bounds nothing";
    } else if (kernel->synchronised && kernel->error_max == Duration::zero()) {
        verdict.why += "; a clock without error does not exist";
    }
    verdict.why += "; evidence only, never a bound";
    return verdict;
}

// A bound that cannot be used now speaks against the clock, unless it is merely void.
Result<Epsilon> usable(Result<Epsilon> found, MonoTime now) {
    if (found) {
        const Result<Duration> bound = found->at(now);
        if (!bound) {
            return fail(now > found->void_after ? kSilent : kAgainst,
                        found->why + ", but " + bound.error().detail);
        }
    }
    return found;
}

std::string nothing_to_trust(const std::vector<SourceVerdict>& sources) {
    std::string text = "no bound on the clock error can be trusted:";
    for (const SourceVerdict& each : sources) {
        text.append(" ").append(name_of(each.source)).append(": ").append(each.why).append(";");
    }
    return text + " run clockbound or chrony, or declare a bound";
}

}  // namespace

std::string_view name_of(ClockSource source) {
    switch (source) {
        case ClockSource::kClockBound:
            return "clockbound";
        case ClockSource::kChrony:
            return "chrony";
        case ClockSource::kDeclared:
            return "declared";
        case ClockSource::kKernel:
            return "kernel";
    }
    return "?";
}

Result<Duration> Epsilon::at(MonoTime now) const {
    if (now > void_after) {
        return fail(Errc::kRetry, "the bound from " + std::string(name_of(source)) +
                                      " is void since " + to_text(distance(void_after, now)));
    }
    const Duration age = std::max(distance(as_of, now), Duration::zero());
    const Duration grown = saturating_add(bound, drift.over(age));
    if (grown > limit) {
        return fail(Errc::kRetry, "the clock may be off by " + to_text(grown) +
                                      ", more than the limit of " + to_text(limit));
    }
    return grown;
}

SourcesVerdict judge_sources(const ClockReadings& readings, const EpsilonOptions& options,
                             MonoTime now, WallTime wall) {
    const Result<Epsilon> found[] = {usable(from_clockbound(readings, options, now), now),
                                     usable(from_chrony(readings, options, now, wall), now),
                                     usable(from_declared(options, now), now)};
    constexpr ClockSource kOrder[] = {ClockSource::kClockBound, ClockSource::kChrony,
                                      ClockSource::kDeclared};
    SourcesVerdict verdict{{}, fail(Errc::kRetry, "")};
    std::string against;  // The first source that spoke against the clock.
    for (std::size_t i = 0; i < std::size(found); ++i) {
        SourceVerdict each{kOrder[i], found[i].has_value(),
                           found[i] ? found[i]->why : found[i].error().detail};
        if (each.trusted && !against.empty()) {
            each.trusted = false;
            each.why += ", but " + against + " speaks against it";
        } else if (!each.trusted && against.empty() && found[i].error().code == kAgainst) {
            against = name_of(each.source);
        }
        if (each.trusted && !verdict.epsilon) {
            verdict.epsilon = found[i];
        }
        verdict.sources.push_back(std::move(each));
    }
    verdict.sources.push_back(kernel_verdict(readings.kernel));
    if (!verdict.epsilon) {
        verdict.epsilon = fail(Errc::kRetry, nothing_to_trust(verdict.sources));
    }
    return verdict;
}

}  // namespace distkv::time
