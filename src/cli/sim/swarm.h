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

// What a swarm of simulated runs has shown: tables for people, lines of JSON for machines, and the
// verdict.

struct SwarmSummary {
    const SwarmOptions& options;
    const Scenario& scenario;
    sim::SwarmReport swarm;
    Duration wall{};
};

// One seed, as a line of JSON.
std::string seed_line(const sim::RunReport& run);

// What `--strict` does not accept; empty when all is well. A calm run has no faults to fire.
std::vector<std::string> shortcomings(const SwarmSummary& summary);

Exit print_summary(const SwarmSummary& summary, const Output& output);
Exit print_summary_json(const SwarmSummary& summary, const Output& output);

// Executes many independent runs on a few threads, and takes their reports in order. Runs share
// nothing, so the result cannot depend on how many run at a time.

struct ParallelRuns {
    std::size_t count = 1;
    std::size_t jobs = 1;
    std::function<sim::RunReport(std::size_t index)> run;  // On any thread.
    // These run on the caller's thread: `take` in the order of the indexes, `beat` now and then.
    std::function<void(const sim::RunReport& report)> take;
    std::function<void(std::size_t finished)> beat;
};

void run_in_parallel(const ParallelRuns& runs);

}  // namespace distkv::cli
