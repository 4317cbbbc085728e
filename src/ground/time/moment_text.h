// Moments as people write them.
#pragma once

#include "time/hlc.h"
#include "time/instant.h"

namespace distkv::time {

// "2026-11-20T10:15:00.080Z": UTC, the years 1970 to 2200, up to nine decimals of a second.
Result<WallTime> parse_wall(std::string_view text);

// Parses a moment in the past: as above, "-10m" for ten minutes before `now`, whole seconds or
// milliseconds since 1970, or a stamp as to_string(Hlc) writes it. A time yields the last stamp of
// its microsecond, so that a read sees the writes of that microsecond.
Result<Hlc> parse_past(std::string_view text, WallTime now);

}  // namespace distkv::time
