#include "cli/scenario/verbs.h"

#include <ostream>

#include "base/format.h"
#include "cli/admin/verbs.h"
#include "cli/read_file.h"
#include "cli/scenario/api.h"
#include "cli/scenario/file.h"
#include "cli/text/table.h"

namespace distkv::cli {

using play::ScenarioLine;
using namespace std::chrono_literals;

namespace {

constexpr time::Duration kFollowRunEvery = 250ms;

void print_scenario_line(const ScenarioLine& line, const Output& output) {
    constexpr std::pair<const char*, Tone> kMarks[] = {{"", Tone::kBold},
                                                       {"fault", Tone::kWarn},
                                                       {"", Tone::kPlain},
                                                       {"ok", Tone::kGood},
                                                       {"FAILED", Tone::kBad}};
    if (output.json) {
        return;
    }
    const auto [mark, tone] = kMarks[std::to_underlying(line.kind)];
    const std::uint64_t ms = line.at_ms;
    const std::string time =
        fmt::format("{:3}:{:02}.{}", ms / 60'000, ms / 1000 % 60, ms / 100 % 10);
    const std::string text = printable(line.text);
    const bool is_act = line.kind == ScenarioLine::Kind::kAct;
    output.out << (is_act ? "\n" : "") << output.paint(time, Tone::kFaint) << "  "
               << output.paint(is_act ? text : fmt::format("{:8}", mark), tone)
               << (is_act ? "" : text) << std::endl;
}

Exit print_scenario_verdict(const ScenarioRun& run, std::optional<std::uint64_t> seed,
                            const Output& output) {
    wire::Json::Object json = *admin::to_json(run).members();
    json.emplace_back("seed", admin::to_json(seed));
    const bool is_stopped = run.state == ScenarioRun::State::kStopped;
    output.out << (output.json
                       ? wire::Json(std::move(json)).line()
                       : fmt::format("\n{} {}{}.{}", printable(run.name), is_stopped ? "was " : "",
                                     shown(run.state),
                                     seed ? fmt::format(" --seed {} replays it.", *seed) : ""))
               << '\n';
    return run.state == ScenarioRun::State::kPassed ? Exit::kFine : Exit::kRefused;
}

// The node that is asked may be one that the scenario kills. admin::Calls waits for its return.
Task<Result<void>> follow_scenario(const AdminClient& client, const StartScenario& wanted,
                                   ScenarioRun& run, const Output& output) {
    admin::Calls calls = calls_by(client);
    CO_TRY(co_await calls.ask(kListScenarios, {}));
    ScenarioList now = CO_TRY(co_await client.ask(kStartScenario, wanted));
    for (run.number = now.run.value_or(run).number;;) {
        if (!now.run || now.run->number != run.number) {
            co_return base::fail(Errc::kInvalid, "the planet has begun another run");
        }
        for (std::size_t i = 0; i < now.run->lines.size(); ++i) {
            if (now.run->dropped + i >= run.dropped + run.lines.size()) {
                print_scenario_line(now.run->lines[i], output);
            }
        }
        run = *now.run;
        if (run.state != ScenarioRun::State::kRunning) {
            co_return Result<void>();
        }
        co_await client.world().sleep_for(kFollowRunEvery);
        now = CO_TRY(co_await calls.ask(kListScenarios, {}));
    }
}

Result<Exit> run_scenario(const ScenarioOptions& options, const Output& output) {
    const char* const mistake =
        options.dev && options.seed           ? "only the simulator replays a seed; leave out --dev"
        : !options.dev && !options.at.empty() ? "--at names a planet of `distkv dev`; add --dev"
                                              : nullptr;
    if (mistake != nullptr) {
        return complain(output, Exit::kBadUsage, mistake);
    }
    StartScenario wanted{options.name};
    if (options.name.ends_with(".toml")) {
        wanted.file = TRY(read_config_file(options.name));
    }
    const auto scenario = TRY(scenario_for(wanted, {.is_real = options.dev}));
    ScenarioRun run{.name = scenario.name};
    if (options.dev) {
        const Exit followed = TRY(converse(options.at, options.login, output,
                                           [&](const AdminClient& client, const Output& to) {
                                               return follow_scenario(client, wanted, run, to);
                                           }));
        return followed == Exit::kFine ? print_scenario_verdict(run, {}, output) : followed;
    }
    const std::uint64_t seed = options.seed.value_or(1);
    const bool has_passed = play::simulate(scenario, seed, [&](ScenarioLine line) {
        print_scenario_line(line, output);
        run.lines.push_back(std::move(line));
    });
    run.state = has_passed ? ScenarioRun::State::kPassed : ScenarioRun::State::kFailed;
    return print_scenario_verdict(run, seed, output);
}

void print_scenario_list(const ScenarioList& list, const Output& output) {
    Table table({{"scenario"}, {"what happens"}});
    for (const ScenarioSummary& scenario : list.scenarios) {
        table.row({scenario.name, scenario.summary});
    }
    table.print(output);
}

Task<Result<void>> stop_scenario(const AdminClient& client, const Output& output) {
    const ScenarioList list = CO_TRY(co_await client.ask(kStopScenario));
    co_return report(admin::to_json(list), "No scenario runs now.", output);
}

}  // namespace

ScenarioList list_scenarios() {
    ScenarioList list;
    for (const play::Scenario& scenario : play::scenarios()) {
        list.scenarios.push_back({scenario.name, scenario.summary});
    }
    return list;
}

void add_scenario_verbs(Verb program) {
    auto& into = program.keep<ScenarioOptions>();
    Verb family = program.add(
        "scenario", "Play a story of load and faults, and judge it",
        "A scenario is told as a time line, and judged by what its clients saw. It plays in the "
        "simulator, or on the planet of `distkv dev`.",
        "Try:\n  distkv scenario list\n  distkv scenario run prime-day");
    Verb list = family.add("list", "List the scenarios",
                           "Lists the built-in ones. `scenario run` also takes a file.",
                           "Try:\n  distkv scenario list");
    list.runs([](const Output& output) {
        static_cast<void>(show(list_scenarios(), print_scenario_list, output));
        return Exit::kFine;
    });
    Verb run = family.add(
        "run", "Play a scenario",
        "The exit code is 1 unless the scenario ends and all its checks pass. With --dev it heals "
        "the planet's faults and drops its keyspaces scenario-* first, and goes on if you "
        "interrupt this program. docs/guide/scenarios.md describes the file.",
        "Try:\n  distkv scenario run prime-day\n  distkv scenario run split-brain --seed 7\n"
        "  distkv scenario run prime-day --dev\n  distkv scenario run mine.toml --json");
    run.option({"name", "NAME"}, into.name, "A scenario, or a file that ends in .toml").required();
    run.option({"--seed", "N"}, into.seed, "The seed of the simulator (default 1)");
    run.flag("--dev", into.dev, "Play on a running `distkv dev`, in real time");
    run.runs(run_scenario, into);
    Verb stop = family.add("stop", "Stop the scenario on `distkv dev`",
                           "It also heals all faults. The scenario's keyspaces stay.",
                           "Try:\n  distkv scenario stop");
    stop.runs([&into](const Output& output) {
        return converse(into.at, into.login, output, stop_scenario);
    });
    for (Verb verb : {run, stop}) {
        verb.option({"--at", "URL"}, into.at,
                    "The planet: HOST:PORT (DISTKV_AT; default localhost:8009)");
        add_login_options(verb, into.login);
    }
    for (Verb verb : {list, run, stop}) {
        verb.json();
    }
}

}  // namespace distkv::cli
