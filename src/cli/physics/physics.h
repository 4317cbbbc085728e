// `distkv physics A B...`: what the distance between places costs, the timeouts it asks for, and
// what a cut cable changes.
#pragma once

#include "cli/output.h"
#include "time/interval.h"
#include "time/timeouts.h"

namespace distkv::cli {

struct Physics {
    std::vector<std::string> places;  // Names of the gazetteer, or "lat,lon".
    double route_factor = time::kRouteFactor;
    std::vector<std::string> cuts;  // "us-east-eu-west": two of the places, and a dash between.
};

inline constexpr std::size_t kPlacesMax = 64;
inline constexpr double kRouteFactorMax = 100;

Result<Exit> run_physics(const Physics& options, const Output& output);

// `distkv physics cone A B`: can one event have influenced the other?

struct PhysicsCone {
    std::string a;  // "us-east@2026-11-20T10:15:00Z±5ms"
    std::string b;
};

// Parses "2026-11-20T10:15:00.080Z±5ms": UTC, from 1970 to 2200, with up to nine decimals. The
// error, after ± or +-, is up to a day; without one the moment is exact.
Result<time::Interval> parse_moment(std::string_view text);

Result<Exit> run_cone(const PhysicsCone& options, const Output& output);

// `distkv physics budget FILE`: can the timeouts of these services be kept?

struct PhysicsBudget {
    std::string file;
};

Result<Exit> run_budget(const PhysicsBudget& options, const Output& output);

}  // namespace distkv::cli
