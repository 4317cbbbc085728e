// Runs many seeds of one scenario, a few at a time, and reports the results. All scenarios of
// `distkv sim` share this.
#pragma once

#include "cli/output.h"
#include "sim/report.h"
#include "sim/trace.h"
#include "time/instant.h"

namespace distkv::cli {

struct SwarmOptions {
    std::uint64_t seed = 1;
    std::uint64_t seeds = 1;
    Duration length = std::chrono::seconds(60);
    std::size_t jobs = 2;
    bool calm = false;
    bool strict = false;
    std::string hash_list;  // A file, or empty.
    std::string trace;      // A file, or empty.
};

// Each bounds the work or the memory that one command may ask for.
inline constexpr std::uint64_t kSeedsMax = 1'000'000;
inline constexpr Duration kSimulatedMin = std::chrono::seconds(60);
inline constexpr Duration kSimulatedMax = std::chrono::hours(24);
inline constexpr std::size_t kJobsMax = 256;  // At most one job per core is used.

struct Scenario {
    std::string name;
    std::string size;  // "5 nodes"
    Duration length_min{};
    std::string length_why;  // Less is too short for ...

    // Runs on any thread. `lines` takes the trace, if one is written.
    std::function<sim::RunReport(std::uint64_t seed, sim::Lines lines)> run;

    std::string options;  // For the command that runs one seed again.
    std::vector<world::MarkArea> areas;
    std::vector<sim::Fault> never;  // Faults that this scenario need not show.
};

Result<Exit> run_swarm(const SwarmOptions& options, const Scenario& scenario, const Output& output);

// The command that runs this seed, and only this, again.
std::string replay_command(const SwarmOptions& options, const Scenario& scenario,
                           std::uint64_t seed);

}  // namespace distkv::cli
