#include "cli/sim/swarm.h"

#include <fstream>
#include <ostream>

#include "cli/arguments.h"
#include "cli/sim/parallel.h"
#include "cli/sim/report.h"
#include "cli/text/progress.h"
#include "cli/text/stopwatch.h"
#include "os/node.h"

namespace distkv::cli {
namespace {

Result<void> validate(const SwarmOptions& options, const Scenario& scenario) {
    if (options.length < scenario.length_min) {
        return fail(Errc::kInvalid, "--for " + exact_text(options.length) + " is too short for " +
                                        scenario.length_why + "; use " +
                                        exact_text(scenario.length_min) + " or more");
    }
    if (!options.trace.empty() && options.seeds > 1) {
        return fail(Errc::kInvalid,
                    "--trace writes the events of one run; leave --seeds out, and name the seed "
                    "with --seed");
    }
    if (options.seed > UINT64_MAX - (options.seeds - 1)) {
        return fail(Errc::kInvalid,
                    "--seed and --seeds together exceed 2^64-1; use a smaller --seed");
    }
    return {};
}

// Opens a file for writing, or returns an error that names it. Without a path it stays closed.
Result<std::ofstream> open_to_write(const std::string& path) {
    std::ofstream file(path, std::ios::trunc);
    if (!file && !path.empty()) {
        return fail(Errc::kInvalid,
                    "cannot write " + path + "; use a file in a folder that exists");
    }
    return file;
}

sim::SwarmReport run_seeds(const SwarmOptions& options, const Scenario& scenario,
                           const Output& output, std::ofstream& trace, std::ofstream& hash_list) {
    const Stopwatch watch;
    Progress progress(output, "seeds", options.seeds);
    sim::SwarmReport swarm;
    run_in_parallel({
        .count = static_cast<std::size_t>(options.seeds),
        .jobs = std::min(options.jobs, os::usable_cores()),
        .run =
            [&](std::size_t index) {
                sim::Lines lines;
                if (trace.is_open()) {
                    lines = [&trace](std::string_view line) { trace << line << '\n'; };
                }
                return scenario.run(options.seed + index, std::move(lines));
            },
        .take =
            [&](const sim::RunReport& run) {
                swarm.add(run);
                if (hash_list.is_open()) {
                    hash_list << run.seed << ' ' << sim::hash_text(run.trace_hash) << '\n';
                }
                if (output.json) {
                    output.out << seed_line(run) << '\n' << std::flush;
                }
            },
        .beat = [&](std::size_t finished) { progress.show(finished, watch.elapsed()); },
    });
    return swarm;
}

Result<void> finish(std::ofstream& file, const std::string& path) {
    if (file.is_open() && !file.flush()) {
        return fail(Errc::kInvalid, "could not write all of " + path + "; is the disk full?");
    }
    return {};
}

}  // namespace

Result<Exit> run_swarm(const SwarmOptions& options, const Scenario& scenario,
                       const Output& output) {
    TRY(validate(options, scenario));
    std::ofstream trace = TRY(open_to_write(options.trace));
    std::ofstream hash_list = TRY(open_to_write(options.hash_list));
    const Stopwatch watch;
    SwarmSummary summary{
        .options = options,
        .scenario = scenario,
        .swarm = run_seeds(options, scenario, output, trace, hash_list),
    };
    summary.wall = watch.elapsed();
    const Exit verdict =
        output.json ? print_summary_json(summary, output) : print_summary(summary, output);
    for (const Result<void>& written :
         {finish(trace, options.trace), finish(hash_list, options.hash_list)}) {
        if (!written) {
            return complain(output, Exit::kRefused, written.error().detail);
        }
    }
    return verdict;
}

}  // namespace distkv::cli
