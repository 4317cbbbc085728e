#include "cli/command_line.h"

#include <CLI/CLI.hpp>

#include "base/suggestion.h"
#include "base/version.h"
#include "cli/admin/verbs.h"
#include "cli/arguments.h"
#include "cli/bench/check_kv.h"
#include "cli/bench/load.h"
#include "cli/completion.h"
#include "cli/help_text.h"
#include "cli/inspect/data_files.h"
#include "cli/options.h"
#include "cli/physics/physics.h"
#include "cli/scenario/verbs.h"
#include "cli/server/verbs.h"
#include "cli/shell/shell.h"
#include "cli/sim/swarm.h"
#include "cli/sim/verbs.h"

namespace distkv::cli {
namespace {

constexpr std::size_t kWordsMax = 200;
constexpr std::size_t kWordBytesMax = 4096;

void add_budget_verb(Verb physics) {
    auto& into = physics.keep<PhysicsBudget>();
    physics
        .add("budget", "Check the timeouts of a tree of services", help::kBudget,
             help::kBudgetExamples)
        .required({"file", "FILE"}, into.file, "A tree of services, in TOML")
        .json()
        .runs(run_budget, into);
}

void add_cone_verb(Verb physics) {
    auto& into = physics.keep<PhysicsCone>();
    physics
        .add("cone", "Check whether one event can have caused another", help::kCone,
             help::kConeExamples)
        .required({"a", "PLACE@TIME"}, into.a, "An event")
        .required({"b", "PLACE@TIME"}, into.b, "Another")
        .json()
        .runs(run_cone, into);
}

void add_physics_verbs(Verb program) {
    auto& into = program.keep<Physics>();
    Verb verb = program.add("physics", "Show latencies between places, and suggest timeouts",
                            help::kPhysics, help::kPhysicsExamples);
    verb.option({"places", "PLACE"}, into.places, "Two places or more: names, or lat,lon")
        .parsed({"--route-factor", "X"}, into.route_factor,
                "How much longer cables are than the straight line (default 2.5)",
                [](const std::string& text) { return parse_decimal(text, {1, kRouteFactorMax}); })
        .option({"--cut", "A-B"}, into.cuts,
                "Show what changes if this link is cut, like us-east-eu-west; may be repeated")
        .one_at_a_time()
        .json()
        .runs([&into, program](const Output& output) {
            return into.places.empty() ? program.print_help(output) : run_physics(into, output);
        });
    add_budget_verb(verb);
    add_cone_verb(verb);
}

void add_clock_verb(Verb program) {
    auto& into = program.keep<ClockQuestion>();
    program
        .add("clock", "Show this machine's time, and its error bound", help::kClock,
             help::kClockExamples)
        .option({"--declared", "TIME"}, into.declared,
                "An error bound that you guarantee for the clock", {Duration(1), kClockLimitMax})
        .option({"--limit", "TIME"}, into.limit,
                "The largest uncertainty to accept (default 250ms)", {Duration(1), kClockLimitMax})
        .json()
        .runs(run_clock, into);
}

void add_log_verbs(Verb program) {
    auto& into = program.keep<LogQuestion>();
    Verb log =
        program.add("log", "Inspect the log of a stopped node", help::kLog, help::kLogExamples);
    const auto add = [&](const std::string& name, std::string_view one_line, std::string_view text,
                         std::string_view examples, auto run) {
        return log.add(name, one_line, text, examples)
            .required({"directory", "DIR"}, into.directory, "The data directory of a node")
            .json("Print lines of JSON")
            .runs(run, into);
    };
    add("verify", "Check the log, and show what is missing", help::kLogVerify,
        help::kLogVerifyExamples, run_log_verify);
    add("dump", "Print every record, in order, without user data", help::kLogDump,
        help::kLogDumpExamples, run_log_dump)
        .option({"--group", "N"}, into.group, "Only the records of this group");
}

void add_store_verbs(Verb program) {
    auto& into = program.keep<StoreQuestion>();
    Verb store = program.add("store", "Inspect the store of a stopped node", help::kStore,
                             help::kStoreExamples);
    const auto add = [&](const std::string& name, std::string_view one_line, std::string_view text,
                         auto run) {
        store.add(name, one_line, text, "Try:\n  distkv store " + name + " /var/lib/distkv/store")
            .required({"directory", "DIR"}, into.directory, "The directory of the store")
            .json()
            .runs(run, into);
    };
    add("verify", "Verify all checksums, and name damaged files", help::kStoreVerify,
        run_store_verify);
    add("stats", "Show files, levels and sizes", help::kStoreStats, run_store_stats);
}

void add_raft_verbs(Verb program) {
    auto& into = program.keep<RaftReplay>();
    Verb raft =
        program.add("raft", "Experiment with one Raft group", help::kRaft, help::kRaftExamples);
    raft.add("replay", "Run a script against a Raft group", help::kReplay, help::kReplayExamples)
        .required({"file", "FILE"}, into.file,
                  "Lines of the language below; - reads them as you type")
        .flag(
            "--trace", into.trace,
            "Print what happened (messages, elections, entries) instead of the state of each core")
        .runs(run_raft_replay, into);
}

void add_bench_verbs(Verb program) {
    Verb bench =
        program.add("bench", "Measure servers under a load", help::kBench, help::kBenchExamples);
    const auto add_load = [&](const std::string& name, std::string_view one_line,
                              BenchLoad::Server server, std::string_view text,
                              std::string_view examples) {
        auto& load = program.keep(default_load(server));
        add_load_options(bench.add(name, one_line, text, examples).runs(run_bench_load, load),
                         load);
    };
    add_load("kv", "Put a load on servers that speak Redis' protocol", BenchLoad::Server::kRedis,
             help::kBenchKv, help::kBenchKvExamples);
    add_load("etcd", "Put the same load on etcd", BenchLoad::Server::kEtcd, help::kBenchEtcd,
             help::kBenchEtcdExamples);
}

void add_check_verbs(Verb program) {
    auto& into = program.keep<CheckKv>();
    Verb check = program.add("check", "Check the consistency of a running service", help::kCheck,
                             help::kCheckKvExamples);
    check
        .add("kv", "Check registers, counters, multi-key writes and expiry over RESP",
             help::kCheckKv, help::kCheckKvExamples)
        .runs(run_check_kv, into)
        .parsed({"--endpoints", "HOST:PORT,..."}, into.endpoints,
                "The nodes (default " + into.endpoints.front() + ")", parse_endpoints)
        .option({"--clients", "N"}, into.clients,
                "Clients, each at one node until that does not answer (default 20)",
                {1, kCheckClientsMax})
        .option({"--for", "TIME"}, into.length, "How long they work (default 20s)",
                {std::chrono::seconds(1), kSimulatedMax})
        .option({"--skew", "TIME"}, into.skew,
                "How far the nodes' clocks may differ; keys may expire that much early or late "
                "(default 800ms)",
                {Duration{}, kSimulatedMax})
        .json();
}

class CommandLine {
public:
    // Declaring all verbs takes longer than most of them run. So it stops once `verb` is declared.
    explicit CommandLine(const std::string& verb = {}, CommandWords command = {})
        : app_(std::string(help::kProgram), "distkv") {
        app_.require_subcommand(0, 1);  // Else `bench clock` would run `clock`.
        app_.footer(std::string(help::kProgramExamples));
        app_.set_version_flag("--version", "distkv " + std::string(base::kVersion),
                              "Print the version");
        add_server_verbs(program_);
        add_shell_verb(program_, std::move(command));
        for (const auto add :
             {add_planet_verbs,      add_demo_verbs,      add_cluster_verbs,     add_doctor_verb,
              add_secrets_verbs,     add_keyspace_verbs,  add_region_verbs,      add_failover_verbs,
              add_orphans_verbs,     add_conflicts_verbs, add_backup_verbs,      add_restore_verb,
              add_feed_verb,         add_hot_verb,        add_explain_verbs,     add_txn_verbs,
              add_idempotency_verbs, add_lock_verbs,      add_reservation_verbs, add_id_verbs,
              add_saga_verbs,        add_stream_verbs,    add_view_verbs,        add_index_verbs,
              add_migrate_verbs,     add_audit_verbs,     add_residency_verb,    advise::add_verbs,
              add_debug_verbs}) {
            if (find_verb(app_, verb) != nullptr) {
                return;
            }
            add(admin_verbs_);
        }
        for (const auto add : {add_sim_verbs, add_scenario_verbs, add_physics_verbs, add_clock_verb,
                               add_log_verbs, add_store_verbs, add_raft_verbs, add_bench_verbs,
                               add_check_verbs, add_completions_verb}) {
            add(program_);
        }
    }

    Exit run(std::vector<std::string> words, const Output& output);
    Exit run_help(const std::vector<std::string>& verbs, const Output& output);
    [[nodiscard]] const CLI::App& program() const { return app_; }

private:
    Result<Exit> dispatch(const Output& output);
    [[nodiscard]] const CLI::App& deepest() const;
    [[nodiscard]] std::string path_of(const CLI::App& app) const;
    [[nodiscard]] std::string in_our_words(const std::string& what) const;
    [[nodiscard]] std::string missing() const;
    [[nodiscard]] std::string unexpected() const;
    [[nodiscard]] std::string unexpected(const CLI::App& app, const std::string& word) const;

    CLI::App app_;
    Actions actions_;
    Verb program_{app_, actions_};
    AdminVerbs admin_verbs_{program_};
};

const CLI::App& CommandLine::deepest() const {
    const CLI::App* app = &app_;
    while (!app->get_subcommands().empty()) {
        app = app->get_subcommands().back();
    }
    return *app;
}

std::string CommandLine::path_of(const CLI::App& app) const {
    return &app == &app_ ? "distkv" : path_of(*app.get_parent()) + " " + app.get_name();
}

// Returns the error for the first unexpected word.
std::string CommandLine::unexpected() const {
    const std::vector<std::string> extras = app_.remaining(true);
    return unexpected(deepest(), extras.empty() ? "" : extras.front());
}

std::string CommandLine::unexpected(const CLI::App& app, const std::string& word) const {
    const std::string name = word.substr(0, word.find('='));
    std::vector<std::string> candidates;
    const bool option = name.starts_with("-");
    if (option) {
        for (const CLI::Option* known : app.get_options()) {
            candidates.push_back(known->get_name());
        }
    } else {
        for (const CLI::App* verb : app.get_subcommands({})) {
            candidates.push_back(verb->get_name());
        }
    }
    const std::string kind = option               ? " has no option "
                             : candidates.empty() ? " takes no "
                                                  : " has no verb ";
    const std::string near = base::suggestion(name, candidates);
    return path_of(app) + kind + in_quotes(word) + "; " +
           (near.empty() ? path_of(app) + " --help shows the usage" : near);
}

// Rewrites an error of the parser so that it says what is expected. The errors of our own checks do
// so already, and are known by their semicolon.
std::string CommandLine::in_our_words(const std::string& what) const {
    if (what.find(';') != std::string::npos) {
        return what;
    }
    const std::string option = what.substr(0, what.find(": "));
    std::string said = what;
    if (const std::size_t at = what.find(" was given a disallowed flag override");
        at < what.size()) {
        said = "--" + what.substr(0, at) + " takes no value";
    } else if (what.find(": At Most 1 required") < what.size()) {
        return option + " is given more than once; give it once";
    } else if (what.ends_with(" missing")) {
        said = option + " needs a value";
    }
    return said + "; " + path_of(deepest()) + " --help shows the usage";
}

// Returns an error that names all required options of the verb.
std::string CommandLine::missing() const {
    std::string needs;
    for (const CLI::Option* option : deepest().get_options()) {
        if (option->get_required()) {
            needs += (needs.empty() ? " needs " : " and ") + option->get_type_name();
        }
    }
    return path_of(deepest()) + needs + "; " + path_of(deepest()) + " --help shows the usage";
}

Exit CommandLine::run_help(const std::vector<std::string>& verbs, const Output& output) {
    const CLI::App* app = &app_;
    for (const std::string& verb : verbs) {
        const CLI::App* const named = find_verb(*app, verb);
        if (named == nullptr) {
            return complain(output, Exit::kBadUsage, unexpected(*app, verb));
        }
        app = named;
    }
    std::vector<std::string> words = verbs;
    words.emplace_back("--help");
    return run(std::move(words), output);
}

Exit CommandLine::run(std::vector<std::string> words, const Output& output) {
    // The parser takes the last word first.
    std::ranges::reverse(words);
    try {
        app_.parse(std::move(words));
    } catch (const CLI::CallForHelp&) {
        return program_.print_help(output);
    } catch (const CLI::CallForVersion& version) {
        output.out << version.what() << '\n';
        return Exit::kFine;
    } catch (const CLI::ExtrasError&) {
        return complain(output, Exit::kBadUsage, unexpected());
    } catch (const CLI::RequiredError&) {
        return complain(output, Exit::kBadUsage, missing());
    } catch (const CLI::Error& error) {
        return complain(output, Exit::kBadUsage, in_our_words(error.what()));
    }
    const Result<Exit> exit = dispatch(output);
    return exit ? *exit : complain(output, Exit::kBadUsage, exit.error().detail);
}

Result<Exit> CommandLine::dispatch(const Output& output) {
    const CLI::App* const verb = &deepest();
    if (actions_.checks.contains(verb)) {
        TRY(actions_.checks.at(verb)());
    }
    // Without a verb, or with one that only has subverbs, print the help.
    return actions_.actions.contains(verb) ? actions_.actions.at(verb)(output)
                                           : program_.print_help(output);
}

// Flushes the output, and turns a good exit code into a bad one if that fails. A script must not
// take half an answer for a whole one.
Exit written(Exit verdict, const Output& output) {
    if (output.out.flush()) {
        return verdict;
    }
    Output elsewhere = output;
    elsewhere.json = false;
    return complain(elsewhere, verdict == Exit::kFine ? Exit::kRefused : verdict,
                    "could not write all of the output; is the disk full?");
}

}  // namespace

Exit run_command_line(std::vector<std::string> words, const Output& given) {
    CommandWords command = take_shell_command(words);
    Output output = given;
    // An error in the command line is JSON too, so this cannot wait for the parser.
    output.json = std::ranges::any_of(
        words, [](const std::string& word) { return word == "--json" || word == "--json=true"; });
    const bool too_long =
        words.size() > kWordsMax || std::ranges::any_of(words, [](const std::string& word) {
            return word.size() > kWordBytesMax;
        });
    if (too_long) {
        return complain(output, Exit::kBadUsage,
                        "the command line is too long; use up to 200 words of 4096 bytes");
    }
    if (!words.empty() && words.front() == "help") {
        words.erase(words.begin());
        return written(CommandLine(words.empty() ? "" : words.front()).run_help(words, output),
                       output);
    }
    if (!words.empty() && words.front() == "complete") {
        const std::string verb = words.size() > 2 ? words[1] : "";  // The last word is unfinished.
        output.out << complete(CommandLine(verb).program(), std::span(words).subspan(1));
        return written(Exit::kFine, output);
    }
    const std::string verb = words.empty() ? "" : words.front();
    return written(CommandLine(verb, std::move(command)).run(std::move(words), output), output);
}

}  // namespace distkv::cli
