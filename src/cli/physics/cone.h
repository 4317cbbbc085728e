// `distkv physics cone A B`: can one event have influenced the other?
#pragma once

#include "cli/output.h"
#include "time/interval.h"

namespace distkv::cli {

struct PhysicsCone {
    std::string a;  // "us-east@2026-11-20T10:15:00Z±5ms"
    std::string b;
};

// Parses "2026-11-20T10:15:00.080Z±5ms": UTC, from 1970 to 2200, with up to nine decimals. The
// error, after ± or +-, is up to a day; without one the moment is exact.
Result<time::Interval> parse_moment(std::string_view text);

Result<Exit> run_cone(const PhysicsCone& options, const Output& output);

}  // namespace distkv::cli
