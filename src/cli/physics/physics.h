// `distkv physics A B...`: what the distance between places costs, the timeouts it asks for, and
// what a cut cable changes.
#pragma once

#include "cli/output.h"
#include "geo/service_tree.h"
#include "time/clock_sources.h"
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

// `distkv clock`: what time it is, how certain that is, and by which source.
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

// A tree of services, read from a TOML file that a person wrote (docs/examples/budget.toml).
struct BudgetFile {
    geo::Service root;
    geo::ServiceTreeOptions options;
};

// Errors name the line or the service, and say what is expected.
Result<BudgetFile> parse_budget(std::string_view toml_text, const std::string& name);

}  // namespace distkv::cli
