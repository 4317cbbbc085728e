#include "cli/scenario/verbs.h"

#include <unistd.h>

#include <filesystem>

#include "cli/admin/verbs.h"
#include "cli/arguments.h"
#include "cli/scenario/api.h"
#include "cli/scenario/cluster.h"
#include "cli/scenario/file.h"
#include "cli/text/format.h"

namespace distkv::cli {

using play::ScenarioLine;

namespace {

constexpr Duration kFollowRunEvery = 250ms;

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

void tell_line(ScenarioRun& run, const Output& output, ScenarioLine line) {
    print_scenario_line(line, output);
    run.lines.push_back(std::move(line));
}

Exit print_scenario_verdict(const ScenarioRun& run, const ScenarioOptions& options,
                            const Output& output) {
    const auto seed =
        options.dev || options.cluster ? std::nullopt : std::optional(options.seed.value_or(1));
    const bool is_load_only = options.cluster && options.faults.empty();
    wire::Json::Object json = *admin::to_json(run).members();
    json.emplace_back("seed", admin::to_json(seed));
    json.emplace_back("load_only", is_load_only);
    const bool is_stopped = run.state == ScenarioRun::State::kStopped;
    output.out << (output.json
                       ? wire::Json(json).line()
                       : fmt::format("\n{} {}{}.{}", printable(run.name), is_stopped ? "was " : "",
                                     shown(run.state),
                                     seed           ? fmt::format(" --seed {} replays it.", *seed)
                                     : is_load_only ? " Only its load was played, without faults."
                                                    : ""))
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
            co_return fail(Errc::kInvalid, "the planet has begun another run");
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

Result<Exit> run_on_cluster(const ScenarioOptions& options, const StartScenario& wanted,
                            const Output& output) {
    std::error_code missing;
    RealCluster cluster{.script = std::filesystem::canonical(options.faults, missing)};
    if (!options.faults.empty() && (!std::filesystem::is_regular_file(cluster.script, missing) ||
                                    ::access(cluster.script.c_str(), X_OK) != 0)) {
        return fail(Errc::kInvalid, "--faults: cannot run " + in_quotes(options.faults) +
                                        "; name a file that is executable");
    }
    const Exit surveyed = TRY(converse(options.at, options.login, output,
                                       [&](const AdminClient& client, const Output& to) {
                                           return survey_cluster(client, cluster, to);
                                       }));
    if (surveyed != Exit::kFine) {
        return surveyed;
    }
    const play::Scenario scenario = TRY(scenario_for(wanted, cluster.venue));
    const std::string plan = fmt::format(
        "{} puts load on the cluster {} in {}, in new keyspaces that it drops afterwards. {}",
        scenario.name, in_quotes(cluster.name), shown(cluster.venue.regions),
        options.faults.empty()
            ? "It causes no faults"
            : "The faults of " + options.faults + " strike all keyspaces and their clients");
    if (!options.yes && output.in_terminal && output.err_terminal) {
        output.err << printable(plan) << ".\n";
    }
    if (!options.yes && !person_agrees(output)) {
        return complain(output, Exit::kRefused, plan + "; add --yes to confirm");
    }
    ScenarioRun run{.name = scenario.name};
    const auto state = play_on_cluster(
        cluster, scenario, std::bind_front(tell_line, std::ref(run), std::cref(output)), output);
    if (!state) {
        return complain(output, Exit::kRefused, state.error().detail);
    }
    run.state = *state;
    return print_scenario_verdict(run, options, output);
}

const char* mistake_in(const ScenarioOptions& options) {
    const bool is_real = options.dev || options.cluster;
    return options.dev && options.cluster    ? "use either --dev or --cluster"
           : is_real && options.seed         ? "only the simulator replays a seed; leave out --seed"
           : !is_real && !options.at.empty() ? "--at names real nodes; add --dev or --cluster"
           : !options.cluster && !options.faults.empty()
               ? "--faults is for a real cluster; add --cluster"
               : nullptr;
}

Result<Exit> run_scenario(const ScenarioOptions& options, const Output& output) {
    if (const char* const mistake = mistake_in(options)) {
        return complain(output, Exit::kBadUsage, mistake);
    }
    StartScenario wanted{options.name};
    if (options.name.ends_with(".toml")) {
        wanted.file = TRY(read_config_file(options.name));
    }
    if (options.cluster) {
        return run_on_cluster(options, wanted, output);
    }
    const auto scenario = TRY(scenario_for(wanted, {.is_real = options.dev}));
    ScenarioRun run{.name = scenario.name};
    if (options.dev) {
        const Exit followed = TRY(converse(options.at, options.login, output,
                                           [&](const AdminClient& client, const Output& to) {
                                               return follow_scenario(client, wanted, run, to);
                                           }));
        return followed == Exit::kFine ? print_scenario_verdict(run, options, output) : followed;
    }
    const bool has_passed =
        play::simulate(scenario, options.seed.value_or(1),
                       std::bind_front(tell_line, std::ref(run), std::cref(output)));
    run.state = has_passed ? ScenarioRun::State::kPassed : ScenarioRun::State::kFailed;
    return print_scenario_verdict(run, options, output);
}

void print_scenario_list(const ScenarioList& list, const Output& output) {
    Table table({"scenario", "what happens"});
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
        "simulator, on the planet of `distkv dev`, or against a real cluster.",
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
        "interrupt this program. With --cluster it asks first, plays in new keyspaces, and drops "
        "only those, also after Ctrl-C. Faults then come from your script, which is called like "
        "`distkv planet`: SCRIPT cut us-east, SCRIPT heal. docs/guide/scenarios.md describes the "
        "script and the file.",
        "Try:\n  distkv scenario run prime-day\n  distkv scenario run split-brain --seed 7\n"
        "  distkv scenario run prime-day --dev\n  distkv scenario run mine.toml --json\n"
        "  distkv scenario run prime-day --cluster --at https://db1:8009 --faults faults.sh");
    run.required({"name", "NAME"}, into.name, "A scenario, or a file that ends in .toml");
    run.option({"--seed", "N"}, into.seed, "The seed of the simulator (default 1)");
    run.flag("--dev", into.dev, "Play on a running `distkv dev`, in real time");
    run.flag("--cluster", into.cluster, "Play against a real cluster, in keyspaces of its own");
    run.option({"--faults", "SCRIPT"}, into.faults,
               "Causes the faults there (default: only the load is played)");
    run.flag("--yes", into.yes, "Do not ask before playing against the cluster");
    run.runs(run_scenario, into);
    Verb stop = family.add("stop", "Stop the scenario on `distkv dev`",
                           "It also heals all faults. The scenario's keyspaces stay.",
                           "Try:\n  distkv scenario stop");
    stop.runs([&into](const Output& output) {
        return converse(into.at, into.login, output, stop_scenario);
    });
    for (Verb verb : {run, stop}) {
        verb.option({"--at", "URL"}, into.at,
                    "The planet, or any node: HOST:PORT or https://HOST:PORT (DISTKV_AT; default "
                    "localhost:8009)");
        add_login_options(verb, into.login);
    }
    for (Verb verb : {list, run, stop}) {
        verb.json();
    }
}

}  // namespace distkv::cli
