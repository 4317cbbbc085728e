#include "cli/sim/swarm.h"

#include <atomic>
#include <fstream>
#include <semaphore>

#include "cli/arguments.h"
#include "cli/text/format.h"
#include "cli/text/progress.h"
#include "os/node.h"
#include "os/worker.h"
#include "time/text.h"
#include "wire/json.h"

namespace distkv::cli {
namespace {

Result<void> validate(const SwarmOptions& options, const Scenario& scenario) {
    if (options.length < scenario.length_min) {
        return fail(Errc::kInvalid, "--for {} is too short for {}; use {} or more",
                    exact_text(options.length), scenario.length_why,
                    exact_text(scenario.length_min));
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

using wire::Json;
namespace {

// Per seed, in the table for people; the first says the most.
constexpr std::size_t kViolationsShown = 10;

// The width of the names in front of figures.
constexpr std::size_t kFigureWidth = 20;

double per_second(double amount, Duration wall) {
    return amount / std::max(time::to_seconds(wall), 1e-6);
}

double seeds_per_hour(const SwarmSummary& summary) {
    return 3600 * per_second(static_cast<double>(summary.swarm.seeds().size()), summary.wall);
}

// The hash of the run, or of the list of all.
std::uint64_t hash_of(const SwarmSummary& summary) {
    const auto& seeds = summary.swarm.seeds();
    return seeds.size() == 1 ? seeds[0].trace_hash : summary.swarm.hash();
}

std::vector<sim::Fault> faults_missing(const SwarmSummary& summary) {
    std::vector<sim::Fault> missing = summary.swarm.faults_never_fired();
    std::erase_if(missing, [&](sim::Fault fault) {
        return std::ranges::contains(summary.scenario.never, fault);
    });
    return missing;
}

void print_faults(const SwarmSummary& summary, const Output& output) {
    Table table({"fault", right("fired"), "what happened"});
    for (std::size_t i = 0; i < sim::kFaultCount; ++i) {
        const std::uint64_t count = summary.swarm.faults()[i];
        table.row({std::string(sim::kFaultLabels[i]),
                   {grouped(count), count == 0 ? Tone::kFaint : Tone::kPlain},
                   std::string(sim::kFaultMeanings[i])});
    }
    table.print(output);
    output.out << '\n';
}

void print_marks(const SwarmSummary& summary, const Output& output) {
    Table table({"rare path", right("hits"), "what it is"});
    for (std::size_t i = 0; i < world::kMarkCount; ++i) {
        const std::uint64_t count = summary.swarm.marks()[i];
        if (!std::ranges::contains(summary.scenario.areas, world::kMarkAreas[i])) {
            continue;
        }
        table.row({std::string(world::kMarkNames[i].substr(1)),
                   {count == 0 ? "never" : grouped(count), count == 0 ? Tone::kWarn : Tone::kPlain},
                   std::string(world::kMarkMeanings[i])});
    }
    table.print(output);
    output.out << '\n';
}

void print_figures(const SwarmSummary& summary, const Output& output) {
    const sim::SwarmReport& swarm = summary.swarm;
    const auto line = [&](const std::string& name, const std::string& text) {
        const std::string label = fmt::format("{:{}} ", name, kFigureWidth - 1);
        output.out << output.paint(label, Tone::kBold) << text << '\n';
    };
    const sim::Operations& operations = swarm.operations();
    line("operations", fmt::format("{} definite, {} with unknown outcome",
                                   grouped(operations.definite), grouped(operations.unknown)));
    for (const auto& [name, count] : swarm.figures()) {
        line(name, grouped(count));
    }
    const double rate = per_second(static_cast<double>(swarm.events()), summary.wall);
    line("events",
         grouped(swarm.events()) + ", " + grouped(static_cast<std::uint64_t>(rate)) + " a second");
    line("time", time::to_text(swarm.simulated()) + " simulated in " + short_text(summary.wall));
    line("seeds per hour", grouped(static_cast<std::uint64_t>(seeds_per_hour(summary))));
    line(swarm.seeds().size() == 1 ? "trace hash" : "hash of all",
         sim::hash_text(hash_of(summary)));
}

void print_violations(const SwarmSummary& summary, const Output& output) {
    for (const sim::SwarmReport::Seed& seed : summary.swarm.seeds()) {
        if (seed.violations.empty()) {
            continue;
        }
        output.out << '\n'
                   << output.paint("seed " + std::to_string(seed.seed), Tone::kBad) << ", "
                   << counted(seed.violations.size(), "violation") << ":\n";
        for (std::size_t i = 0; i < std::min(seed.violations.size(), kViolationsShown); ++i) {
            output.out << "  " << printable(seed.violations[i]) << '\n';
        }
        if (seed.violations.size() > kViolationsShown) {
            output.out << "  and " << seed.violations.size() - kViolationsShown << " more\n";
        }
        output.out << "  again: " << replay_command(summary.options, summary.scenario, seed.seed)
                   << '\n';
    }
}

Exit verdict(const SwarmSummary& summary) {
    return summary.swarm.violations() > 0 ||
                   (summary.options.strict && !shortcomings(summary).empty())
               ? Exit::kRefused
               : Exit::kFine;
}

template <class Count, std::size_t Size>
Json::Object counts_object(const Count& counts, const std::string_view (&names)[Size]) {
    Json::Object object;
    for (std::size_t i = 0; i < Size; ++i) {
        object.emplace_back(std::string(names[i]), counts[i]);
    }
    return object;
}

Json::Array never_fired(const SwarmSummary& summary) {
    Json::Array names;
    for (const sim::Fault fault : faults_missing(summary)) {
        names.emplace_back(sim::kFaultLabels[static_cast<std::size_t>(fault)]);
    }
    return names;
}

Json::Array never_hit(const SwarmSummary& summary) {
    Json::Array names;
    for (const world::Mark mark : summary.swarm.marks_never_hit(summary.scenario.areas)) {
        names.emplace_back(world::kMarkNames[static_cast<std::size_t>(mark)]);
    }
    return names;
}

Json::Array texts(const std::vector<std::string>& lines) {
    return {lines.begin(), lines.end()};
}

}  // namespace

std::string seed_line(const sim::RunReport& run) {
    return Json(Json::Object{{"seed", run.seed},
                             {"trace_hash", sim::hash_text(run.trace_hash)},
                             {"events", run.events},
                             {"violations", texts(run.violations)}})
        .line();
}

std::string replay_command(const SwarmOptions& options, const Scenario& scenario,
                           std::uint64_t seed) {
    return fmt::format("distkv sim {} {} --seed {} --for {}{}", scenario.name, scenario.options,
                       seed, exact_text(options.length), options.calm ? " --calm" : "");
}

std::vector<std::string> shortcomings(const SwarmSummary& summary) {
    std::vector<std::string> list;
    if (!summary.options.calm) {
        for (const sim::Fault fault : faults_missing(summary)) {
            const auto index = static_cast<std::size_t>(fault);
            list.push_back("the fault " + std::string(sim::kFaultLabels[index]) +
                           " never fired; more seeds, or longer ones, would show it");
        }
    }
    if (!summary.swarm.enough_definite()) {
        list.push_back(
            "only " + grouped(summary.swarm.operations().definite) + " of " +
            grouped(summary.swarm.operations().definite + summary.swarm.operations().unknown) +
            " operations had a definite outcome; at least half should");
    }
    return list;
}

Exit print_summary(const SwarmSummary& summary, const Output& output) {
    const SwarmOptions& options = summary.options;
    output.out << output.paint(summary.scenario.name, Tone::kBold) << ": " << summary.scenario.size
               << ", "
               << (options.seeds == 1
                       ? "seed " + std::to_string(options.seed)
                       : counted(options.seeds, "seed") + " from " + std::to_string(options.seed))
               << ", " << exact_text(options.length) << " each"
               << (options.calm ? ", calm weather" : "") << "\n\n";
    if (!options.calm) {
        print_faults(summary, output);
    }
    print_marks(summary, output);
    print_figures(summary, output);
    print_violations(summary, output);
    for (const std::string& shortcoming : shortcomings(summary)) {
        if (options.strict) {
            output.out << output.paint("not shown: ", Tone::kBad) << shortcoming << '\n';
        }
    }
    const std::uint64_t violations = summary.swarm.violations();
    const Exit code = verdict(summary);
    output.out << '\n'
               << output.paint("verdict             ", Tone::kBold)
               << output.paint(violations > 0        ? counted(violations, "violation")
                               : code == Exit::kFine ? "no violation"
                                                     : "no violation, but too little was shown",
                               code == Exit::kFine ? Tone::kGood : Tone::kBad)
               << std::endl;
    return code;
}

Exit print_summary_json(const SwarmSummary& summary, const Output& output) {
    const sim::SwarmReport& swarm = summary.swarm;
    Json::Object last{
        {"trace_hash", sim::hash_text(hash_of(summary))},
        {"violations", swarm.violations()},
        {"events", swarm.events()},
        {"seconds", time::to_seconds(summary.wall)},
        {"seeds", static_cast<std::uint64_t>(swarm.seeds().size())},
        {"simulated_seconds", time::to_seconds(swarm.simulated())},
        {"events_per_second", per_second(static_cast<double>(swarm.events()), summary.wall)},
        {"seeds_per_hour", seeds_per_hour(summary)},
        {"operations", Json::Object{{"definite", swarm.operations().definite},
                                    {"unknown", swarm.operations().unknown}}},
        {"figures", Json::Object(swarm.figures().begin(), swarm.figures().end())},
        {"faults", counts_object(swarm.faults(), sim::kFaultLabels)},
        {"marks", counts_object(swarm.marks(), world::kMarkNames)},
        {"never_fired", never_fired(summary)},
        {"never_hit", never_hit(summary)},
        {"shortcomings", texts(shortcomings(summary))},
    };
    Json::Array replay;
    for (const sim::SwarmReport::Seed& seed : swarm.seeds()) {
        if (!seed.violations.empty()) {
            replay.emplace_back(replay_command(summary.options, summary.scenario, seed.seed));
        }
    }
    last.emplace_back("replay", std::move(replay));
    output.out << Json(std::move(last)).line() << std::endl;
    // For the reader of a failed run's log.
    for (const std::string& shortcoming : shortcomings(summary)) {
        if (summary.options.strict) {
            output.err << "distkv: " << shortcoming << '\n';
        }
    }
    return verdict(summary);
}

namespace {

constexpr auto kLookEvery = 100ms;

struct Slot {
    std::unique_ptr<sim::RunReport> report;  // Written before `done`, read after it.
    std::atomic<bool> done = false;
};

// What the threads share.
struct Board {
    explicit Board(std::size_t count) : slots(count) {}

    std::vector<Slot> slots;
    std::atomic<std::size_t> next = 0;
    std::atomic<std::size_t> finished = 0;
    std::counting_semaphore<> news{0};
};

void work_off(Board& board, const ParallelRuns& runs) {
    for (std::size_t index = board.next++; index < runs.count; index = board.next++) {
        Slot& slot = board.slots[index];
        slot.report = std::make_unique<sim::RunReport>(runs.run(index));
        board.finished.fetch_add(1);
        slot.done.store(true, std::memory_order_release);
        board.news.release();
    }
}

}  // namespace

void run_in_parallel(const ParallelRuns& runs) {
    Board board(runs.count);
    std::vector<std::unique_ptr<os::Worker>> workers;
    for (std::size_t i = 0; i < std::min(runs.jobs, runs.count); ++i) {
        workers.push_back(std::make_unique<os::Worker>());
        workers.back()->push([&] { work_off(board, runs); });
    }
    for (std::size_t taken = 0; taken < runs.count;) {
        static_cast<void>(board.news.try_acquire_for(kLookEvery));
        while (taken < runs.count && board.slots[taken].done.load(std::memory_order_acquire)) {
            runs.take(*board.slots[taken].report);
            board.slots[taken].report.reset();
            ++taken;
        }
        runs.beat(board.finished.load());
    }
}

}  // namespace distkv::cli
