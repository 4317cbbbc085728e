// Durations and moments as people read and write them.
#pragma once

#include "time/hlc.h"
#include "time/instant.h"

namespace distkv::time {

// Durations for people: "1.5s", "120ms", "98us", "7ns", "-3.25ms"; and back, as configuration files
// and command lines write them.

// At most three decimals, cut towards zero, in the largest of h, min, s, ms, us, ns that fits.
std::string to_text(Duration duration);

// A decimal number and a unit (ns, us, ms, s, m, min, h): "250ms", "1.5s", "10m".
Result<Duration> parse_duration(std::string_view text);

// Moments as people write them.

// "2026-11-20T10:15:00.080Z": UTC, the years 1970 to 2200, up to nine decimals of a second.
Result<WallTime> parse_wall(std::string_view text);

// Parses a moment in the past: as above, "-10m" for ten minutes before `now`, whole seconds or
// milliseconds since 1970, or a stamp as to_string(Hlc) writes it. A time yields the last stamp of
// its microsecond, so that a read sees the writes of that microsecond.
Result<Hlc> parse_past(std::string_view text, WallTime now);

}  // namespace distkv::time
