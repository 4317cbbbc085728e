#include "cli/command_line.h"

#include <algorithm>
#include <ostream>
#include <utility>

#include <CLI/CLI.hpp>

#include "base/suggestion.h"
#include "base/version.h"
#include "cli/admin/verbs.h"
#include "cli/advise/verbs.h"
#include "cli/arguments.h"
#include "cli/bench/check_kv.h"
#include "cli/bench/load.h"
#include "cli/completion.h"
#include "cli/dev/planet.h"
#include "cli/help_text.h"
#include "cli/inspect/log_files.h"
#include "cli/inspect/store_files.h"
#include "cli/options.h"
#include "cli/physics/budget.h"
#include "cli/physics/clock.h"
#include "cli/physics/cone.h"
#include "cli/physics/physics.h"
#include "cli/scenario/verbs.h"
#include "cli/server/verbs.h"
#include "cli/shell/shell.h"
#include "cli/sim/raft_replay.h"
#include "cli/sim/verbs.h"

namespace distkv::cli {
namespace {

constexpr std::size_t kWordsMax = 200;
constexpr std::size_t kWordBytesMax = 4096;

Exit print_help(const CLI::App& app, const Output& output) {
    output.out << app.help();
    return Exit::kFine;
}

const CLI::App* find_verb(const CLI::App& parent, const std::string& name) {
    const auto named =
        parent.get_subcommands([&name](const CLI::App* each) { return each->get_name() == name; });
    return named.empty() ? nullptr : named.front();
}

class CommandLine {
public:
    // Declaring all verbs takes longer than most of them run. So it stops once `verb` is declared.
    explicit CommandLine(const std::string& verb = {}, CommandWords command = {})
        : app_(std::string(help::kProgram), "distkv") {
        shell_.command = std::move(command);
        app_.require_subcommand(0, 1);  // Else `bench clock` would run `clock`.
        app_.footer(std::string(help::kProgramExamples));
        app_.set_version_flag("--version", "distkv " + std::string(base::kVersion),
                              "Print the version");
        server_verbs_.add_to(app_, actions_);
        add_shell_verb(app_, actions_, shell_);
        for (const auto add :
             {add_planet_verbs,      add_demo_verbs,     add_cluster_verbs,     add_keyspace_verbs,
              add_region_verbs,      add_failover_verbs, add_orphans_verbs,     add_conflicts_verbs,
              add_backup_verbs,      add_restore_verb,   add_feed_verb,         add_hot_verb,
              add_explain_verbs,     add_txn_verbs,      add_idempotency_verbs, add_lock_verbs,
              add_reservation_verbs, add_id_verbs,       add_saga_verbs,        add_stream_verbs,
              add_view_verbs,        add_index_verbs,    add_migrate_verbs,     add_audit_verbs,
              add_residency_verb,    advise::add_verbs,  add_debug_verbs}) {
            if (find_verb(app_, verb) != nullptr) {
                return;
            }
            add(admin_verbs_);
        }
        sim_verbs_.add_to(app_, actions_);
        add_scenario_verbs(app_, actions_, scenario_);
        add_physics();
        add_clock();
        add_log();
        add_store();
        add_raft();
        add_bench();
        add_check();
        add_completions_verb(app_, actions_);
    }

    Exit run(std::vector<std::string> words, const Output& output);
    Exit run_help(const std::vector<std::string>& verbs, const Output& output);
    [[nodiscard]] const CLI::App& program() const { return app_; }

private:
    void add_physics();
    void add_physics_budget(CLI::App& physics);
    void add_physics_cone(CLI::App& physics);
    void add_clock();
    void add_log();
    void add_store();
    void add_raft();
    void add_bench();
    void add_check();

    Exit dispatch(const Output& output);
    [[nodiscard]] const CLI::App& deepest() const;
    [[nodiscard]] std::string path_of(const CLI::App& app) const;
    [[nodiscard]] std::string in_our_words(const std::string& what) const;
    [[nodiscard]] std::string missing() const;
    [[nodiscard]] std::string unexpected() const;
    [[nodiscard]] std::string unexpected(const CLI::App& app, const std::string& word) const;

    CLI::App app_;
    BenchLoad bench_kv_ = default_load(BenchLoad::Server::kRedis);
    BenchLoad bench_etcd_ = default_load(BenchLoad::Server::kEtcd);
    CheckKv check_;
    Physics physics_;
    PhysicsBudget budget_;
    PhysicsCone cone_;
    ClockQuestion clock_;
    LogQuestion log_;
    StoreQuestion store_;
    RaftReplay replay_;
    ShellOptions shell_;
    ScenarioOptions scenario_;
    ServerVerbs server_verbs_;
    SimVerbs sim_verbs_;
    // What to do when this verb is the last one on the line.
    Actions actions_;
    AdminVerbs admin_verbs_{app_, actions_};
};

void CommandLine::add_physics() {
    CLI::App& app = add_verb(app_, "physics", "Show latencies between places, and suggest timeouts",
                             help::kPhysics, help::kPhysicsExamples);
    app.add_option("places", physics_.places, "Two places or more: names, or lat,lon")
        ->type_name("PLACE");
    add_parsed(app, {.name = "--route-factor", .type = "X"}, physics_.route_factor,
               [](const std::string& text) { return parse_decimal(text, {1, kRouteFactorMax}); })
        ->description("How much longer cables are than the straight line (default 2.5)");
    app.add_option("--cut", physics_.cuts,
                   "Show what changes if this link is cut, like us-east-eu-west; may be repeated")
        ->type_name("A-B")
        ->allow_extra_args(false);
    add_flag(app, "--json", physics_.json, "Print one line of JSON");
    actions_[&app] = [this](const Output& output) {
        return physics_.places.empty() ? print_help(app_, output) : run_physics(physics_, output);
    };
    add_physics_budget(app);
    add_physics_cone(app);
}

void CommandLine::add_physics_budget(CLI::App& physics) {
    CLI::App& app = add_verb(physics, "budget", "Check the timeouts of a tree of services",
                             help::kBudget, help::kBudgetExamples);
    app.add_option("file", budget_.file, "A tree of services, in TOML")
        ->type_name("FILE")
        ->required();
    add_flag(app, "--json", budget_.json, "Print one line of JSON");
    actions_[&app] = [this](const Output& output) { return run_budget(budget_, output); };
}

void CommandLine::add_physics_cone(CLI::App& physics) {
    CLI::App& app = add_verb(physics, "cone", "Check whether one event can have caused another",
                             help::kCone, help::kConeExamples);
    app.add_option("a", cone_.a, "An event")->type_name("PLACE@TIME")->required();
    app.add_option("b", cone_.b, "Another")->type_name("PLACE@TIME")->required();
    add_flag(app, "--json", cone_.json, "Print one line of JSON");
    actions_[&app] = [this](const Output& output) { return run_cone(cone_, output); };
}

void CommandLine::add_clock() {
    CLI::App& app = add_verb(app_, "clock", "Show this machine's time, and its error bound",
                             help::kClock, help::kClockExamples);
    add_span(app, "--declared", clock_.declared, {time::Duration(1), kClockLimitMax})
        ->description("An error bound that you guarantee for the clock");
    add_span(app, "--limit", clock_.limit, {time::Duration(1), kClockLimitMax})
        ->description("The largest uncertainty to accept (default 250ms)");
    add_flag(app, "--json", clock_.json, "Print one line of JSON");
    actions_[&app] = [this](const Output& output) { return run_clock(clock_, output); };
}

void CommandLine::add_log() {
    CLI::App& log =
        add_verb(app_, "log", "Inspect the log of a stopped node", help::kLog, help::kLogExamples);
    const auto add = [&](const std::string& name, std::string_view one_line, std::string_view text,
                         std::string_view examples, auto run) -> CLI::App& {
        CLI::App& app = add_verb(log, name, one_line, text, examples);
        app.add_option("directory", log_.directory, "The data directory of a node")
            ->type_name("DIR")
            ->required();
        add_flag(app, "--json", log_.json, "Print lines of JSON");
        actions_[&app] = [this, run](const Output& output) { return run(log_, output); };
        return app;
    };
    add("verify", "Check the log, and show what is missing", help::kLogVerify,
        help::kLogVerifyExamples, run_log_verify);
    add_whole(add("dump", "Print every record, in order, without user data", help::kLogDump,
                  help::kLogDumpExamples, run_log_dump),
              "--group", log_.group, {})
        ->description("Only the records of this group");
}

void CommandLine::add_store() {
    CLI::App& store = add_verb(app_, "store", "Inspect the store of a stopped node", help::kStore,
                               help::kStoreExamples);
    const auto add = [&](const std::string& name, std::string_view one_line, std::string_view text,
                         auto run) {
        CLI::App& app = add_verb(store, name, one_line, text,
                                 "Try:\n  distkv store " + name + " /var/lib/distkv/store");
        app.add_option("directory", store_.directory, "The directory of the store")
            ->type_name("DIR")
            ->required();
        add_flag(app, "--json", store_.json, "Print one line of JSON");
        actions_[&app] = [this, run](const Output& output) { return run(store_, output); };
    };
    add("verify", "Verify all checksums, and name damaged files", help::kStoreVerify,
        run_store_verify);
    add("stats", "Show files, levels and sizes", help::kStoreStats, run_store_stats);
}

void CommandLine::add_raft() {
    CLI::App& raft =
        add_verb(app_, "raft", "Experiment with one Raft group", help::kRaft, help::kRaftExamples);
    CLI::App& app = add_verb(raft, "replay", "Run a script against a Raft group", help::kReplay,
                             help::kReplayExamples);
    app.add_option("file", replay_.file, "Lines of the language below; - reads them as you type")
        ->type_name("FILE")
        ->required();
    add_flag(
        app, "--trace", replay_.trace,
        "Print what happened (messages, elections, entries) instead of the state of each core");
    actions_[&app] = [this](const Output& output) { return run_raft_replay(replay_, output); };
}

void CommandLine::add_bench() {
    CLI::App& bench =
        add_verb(app_, "bench", "Measure servers under a load", help::kBench, help::kBenchExamples);
    const auto add_load = [&](const std::string& name, std::string_view one_line, BenchLoad& load,
                              std::string_view text, std::string_view examples) {
        CLI::App& app = add_verb(bench, name, one_line, text, examples);
        add_load_options(app, load);
        actions_[&app] = [&load](const Output& output) { return run_bench_load(load, output); };
    };
    add_load("kv", "Put a load on servers that speak Redis' protocol", bench_kv_, help::kBenchKv,
             help::kBenchKvExamples);
    add_load("etcd", "Put the same load on etcd", bench_etcd_, help::kBenchEtcd,
             help::kBenchEtcdExamples);
}

void CommandLine::add_check() {
    CLI::App& check = add_verb(app_, "check", "Check the consistency of a running service",
                               help::kCheck, help::kCheckKvExamples);
    CLI::App& app =
        add_verb(check, "kv", "Check registers, counters, multi-key writes and expiry over RESP",
                 help::kCheckKv, help::kCheckKvExamples);
    actions_[&app] = [this](const Output& output) { return run_check_kv(check_, output); };
    add_parsed(app, {.name = "--endpoints", .type = "HOST:PORT,..."}, check_.endpoints,
               parse_endpoints)
        ->description("The nodes (default " + check_.endpoints.front() + ")");
    add_whole(app, "--clients", check_.clients, {1, kCheckClientsMax})
        ->description("Clients, each at one node until that does not answer (default 20)");
    add_span(app, "--for", check_.length, {std::chrono::seconds(1), kSimulatedMax})
        ->description("How long they work (default 20s)");
    add_span(app, "--skew", check_.skew, {time::Duration{}, kSimulatedMax})
        ->description(
            "How far the nodes' clocks may differ; keys may expire that much early or late "
            "(default 800ms)");
    add_flag(app, "--json", check_.json, "Print one line of JSON");
}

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

// Our own checks say what is expected; the parser's do not.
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
        output.out << app_.help();
        return Exit::kFine;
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
    return dispatch(output);
}

Exit CommandLine::dispatch(const Output& output) {
    const CLI::App& verb = deepest();
    const auto action = actions_.find(&verb);
    // Without a verb, or with one that only has subverbs, print the help.
    return action == actions_.end() ? print_help(app_, output) : action->second(output);
}

// Fails if the answer could not be written whole: half an answer must not look like success.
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
    output.json = std::ranges::find(words, "--json") != words.end();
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
