#include "cli/sim/verbs.h"

#include <iomanip>
#include <istream>
#include <sstream>

#include "cli/arguments.h"
#include "cli/help_text.h"
#include "cli/text/format.h"
#include "cli/text/progress.h"
#include "raft_lab/script.h"
#include "scenario/cluster/run.h"
#include "scenario/raft/run.h"
#include "sim/trace.h"
#include "sim/weather.h"

namespace distkv::cli {
namespace {

scenario::ClusterRun run_of(const SimCluster& options, std::uint64_t seed) {
    if (options.mixed) {
        scenario::ClusterRun run = scenario::mixed_run(seed);
        run.calm = options.calm;
        run.length = options.length;
        return run;
    }
    const bool has_branches = options.regions > 1;
    scenario::Regions regions = scenario::first_regions(has_branches ? options.regions : 0);
    const std::size_t nodes = options.nodes + options.nodes_per_region * options.regions;
    return {.seed = seed,
            .nodes = nodes == 0 ? scenario::cluster_nodes(seed, options.regions) : nodes,
            .calm = options.calm,
            .regions = std::move(regions),
            .branches = has_branches,
            .disasters = options.disasters,
            .applications = !options.transactions && !options.active && options.example.empty(),
            .transactions = options.transactions,
            .active = options.active,
            .global = options.global,
            .places = options.places,
            .feeds = options.feeds,
            .event_streams = options.event_streams,
            .lifetimes = options.lifetimes,
            .splits = options.splits,
            .example = options.example,
            .reactors = options.reactors != 0 ? options.reactors
                        : seed % 7 < 3        ? 4
                                              : 1,
            .length = options.length};
}

std::string size_of(const SimCluster& options) {
    const std::size_t nodes = options.nodes + options.nodes_per_region;
    const std::string count = std::to_string(nodes) + (nodes == 1 ? " node" : " nodes");
    if (options.regions == 1) {
        return nodes == 0 ? "1, 3, 5 or 9 nodes" : count;
    }
    return fmt::format("{} in each of {} regions", nodes == 0 ? "1 or 3 nodes" : count,
                       options.regions);
}

std::string options_of(const SimCluster& options) {
    const std::pair<std::string_view, std::size_t> said[] = {
        {"--nodes", options.nodes},
        {"--reactors", options.reactors},
        {"--regions", options.regions == 1 ? 0 : options.regions},
        {"--nodes-per-region", options.nodes_per_region}};
    std::string text;
    for (const auto& [name, value] : said) {
        if (value != 0) {
            text += fmt::format("{}{} {}", text.empty() ? "" : " ", name, value);
        }
    }
    text += options.disasters ? " --disasters" : "";
    text += options.active ? " --active" : "";
    text += options.global ? " --global" : "";
    text += options.places ? " --places" : "";
    for (const auto& [name, is_on] : {std::pair("--transactions", options.transactions),
                                      {"--feeds", options.feeds},
                                      {"--event-streams", options.event_streams},
                                      {"--lifetimes", options.lifetimes},
                                      {"--splits", options.splits}}) {
        text += is_on ? fmt::format("{}{}", text.empty() ? "" : " ", name) : "";
    }
    if (!options.example.empty()) {
        text += fmt::format("{}--example {}", text.empty() ? "" : " ", options.example);
    }
    return text;
}

std::string features_of(const scenario::ClusterRun& run) {
    std::string text =
        fmt::format("the seed has drawn: {} nodes, {} regions, {} reactors, database {}", run.nodes,
                    std::max<std::size_t>(run.regions.size(), 1), run.reactors, run.database);
    for (const auto& [name, is_on] : {std::pair("calm weather", is_calm_run(run)),
                                      {"disasters", run.disasters},
                                      {"global", run.global},
                                      {"places", run.places},
                                      {"active", run.active},
                                      {"applications", run.applications},
                                      {"transactions", run.transactions},
                                      {"feeds", run.feeds},
                                      {"event streams", run.event_streams},
                                      {"splits", run.splits},
                                      {run.example.c_str(), !run.example.empty()}}) {
        text += is_on ? fmt::format(", {}", name) : "";
    }
    return text;
}

}  // namespace

Scenario cluster_scenario(const SimCluster& options) {
    std::vector areas{world::MarkArea::kNetwork, world::MarkArea::kClocks, world::MarkArea::kGroups,
                      world::MarkArea::kPartitions};
    if (options.disasters || options.mixed) {
        areas.push_back(world::MarkArea::kRegions);
    }
    if (options.transactions || options.mixed) {
        areas.push_back(world::MarkArea::kTransactions);
    }
    return {
        .name = "cluster",
        .size = options.mixed ? "1 to 9 nodes in 1 to 3 regions" : size_of(options),
        .length_min =
            options.regions > 1 || options.mixed ? std::chrono::minutes(2) : kSimulatedMin,
        .length_why = "a cluster to grow, and to recover after the faults",
        .run = [options](std::uint64_t seed, sim::Lines lines) -> sim::RunReport {
            scenario::ClusterRun run = run_of(options, seed);
            run.story = std::move(lines);
            if (run.story && run.is_mixed) {
                run.story(features_of(run));
            }
            scenario::ClusterReport report = scenario::run_cluster(run);
            for (const std::string& what : report.unfinished) {
                report.violations.push_back("not finished at the end: " + what);
            }
            return std::move(static_cast<sim::RunReport&>(report));
        },
        .options = options.mixed ? "--mixed" : options_of(options),
        .areas = std::move(areas),
        // These faults need not fire. Only some seeds give a node several reactors. And a disk is
        // lost only as a whole, with its node, because damage to one while the cluster shrinks
        // could cost a group its majority.
        .never = {sim::Fault::kReactorDelay, sim::Fault::kDiskReadError, sim::Fault::kDiskBitFlip}};
}

Result<Exit> run_sim_cluster(const SimCluster& options, const Output& output) {
    if (options.mixed && !options_of(options).empty()) {
        return fail(
            Errc::kInvalid,
            "--mixed draws the size and the features from the seed; leave out their options");
    }
    if (options.regions == 1 ? options.nodes_per_region > 0 : options.nodes > 0) {
        return fail(Errc::kInvalid,
                    options.regions == 1
                        ? "--nodes-per-region is for --regions 2 and more; use --nodes"
                        : "--nodes is for one region; use --nodes-per-region");
    }
    if (options.active && (options.regions < 2 || options.disasters)) {
        return fail(
            Errc::kInvalid,
            "--active needs --regions 2 to 5, and brings its own faults instead of --disasters");
    }
    if ((options.global || options.places) && !options.disasters) {
        return fail(Errc::kInvalid, "--global and --places need --disasters and --regions 3 to 5");
    }
    if (options.disasters && options.regions < 3) {
        return fail(Errc::kInvalid,
                    "--disasters needs a majority that survives the loss of a region; use "
                    "--regions 3 to 5");
    }
    if (!options.example.empty() && std::ranges::count(scenario::kExamples, options.example) == 0) {
        return fail(
            Errc::kInvalid,
            "the simulator has no example '{}'; use auction, inventory, ledger, chat or all",
            options.example);
    }
    return run_swarm(options, cluster_scenario(options), output);
}

Scenario raft_scenario(const SimRaft& options) {
    const std::string voters = std::to_string(options.voters);
    return {.name = "raft",
            .size = voters + (options.voters == 1 ? " voter" : " voters"),
            .length_min = kSimulatedMin,
            .length_why = "groups to recover after the faults",
            .run = [options](std::uint64_t seed, sim::Lines lines) -> sim::RunReport {
                scenario::RaftRun run{.seed = seed,
                                      .voters = options.voters,
                                      .length = options.length,
                                      .members_change = !options.members_stay};
                if (options.calm) {
                    run.weather = sim::Weather::calm();
                }
                run.story = std::move(lines);
                return scenario::run_raft(run);
            },
            .options = "--voters " + voters + (options.members_stay ? " --members-stay" : ""),
            .areas = {world::MarkArea::kNetwork, world::MarkArea::kGroups},
            // A node has one reactor here, which talks to no other.
            .never = {sim::Fault::kReactorDelay}};
}

Result<Exit> run_sim_raft(const SimRaft& options, const Output& output) {
    return run_swarm(options, raft_scenario(options), output);
}

namespace {

constexpr NodeId kVirginia{1};
constexpr NodeId kTokyo{3};

// Each region has one node, and they join in this order. So a region has the number of its node.
std::string region_name(std::uint64_t number) {
    constexpr const char* kPlaces[] = {"Virginia", "Ireland", "Tokyo"};
    return kPlaces[number - 1];
}

// Causes the faults, and prints them and what the nodes do about them.
class Narrator {
public:
    explicit Narrator(const Output& output) : output_(output) {}

    void plan(sim::Planet& planet) {
        planet_ = &planet;
        sim::EventQueue& events = planet.stage().events;
        events.schedule_in(20s, [this] {
            tell("Tokyo's clock jumps an hour ahead.", Tone::kBad);
            planet_->stage().fired(sim::Fault::kClockJumpForward);
            planet_->node(kTokyo).clock().jump(1h);
        });
        events.schedule_in(40s, [this] {
            tell("Virginia loses power.", Tone::kBad);
            planet_->node(kVirginia).crash();
        });
        events.schedule(planet.heals_at(), [this] {
            tell("Virginia's power is back, and Tokyo's clock is set right.", Tone::kGood);
        });
    }

    void watch(const node::Running& node) {
        if (node.directory.state().revision() > revision_) {
            revision_ = node.directory.state().revision();
            watch_directory(node.directory.state());
        }
        watch_clocks(node.world.node(), node.probes.clocks().off().contains(kTokyo));
    }

private:
    void watch_directory(const directory::State& state) {
        for (const auto& [node, member] : state.contents().members) {
            const std::string place = region_name(node.value);
            tell_change(place,
                        place + (node == kVirginia ? " founds" : " joins") + " the cluster.");
        }
        const auto& [id, keyspace] = *state.contents().keyspaces.begin();
        if (keyspace.regions.empty()) {
            return;
        }
        const directory::Branch& home = *state.find(state.branches_in(id).front());
        const std::string place = region_name(home.region.value);
        tell_change("home", home.deposed == directory::Deposed::kNo
                                ? "The keys have their home in " + place + "; the others follow."
                                : "The others stop waiting for " + place + ", and fail over.");
    }

    void watch_clocks(NodeId node, bool names_tokyo) {
        if (std::exchange(names_tokyo_[node], names_tokyo) == names_tokyo) {
            return;
        }
        if (node == kTokyo) {
            tell(names_tokyo ? "Tokyo sees that its clock is wrong, and uses the others' time."
                             : "Tokyo uses its own clock again.");
        } else if (names_tokyo) {
            tell(region_name(node.value) + " sees that Tokyo's clock is wrong.");
        }
    }

    void tell_change(const std::string& topic, const std::string& sentence) {
        if (std::exchange(last_told_[topic], sentence) != sentence) {
            tell(sentence);
        }
    }

    void tell(const std::string& sentence, Tone tone = Tone::kPlain) const {
        const double seconds = time::to_millis(planet_->stage().now().time_since_epoch()) / 1000;
        output_.out << std::setw(7) << fixed_decimals(seconds, 1) << "s  "
                    << output_.paint(sentence, tone) << '\n';
    }

    const Output& output_;
    sim::Planet* planet_ = nullptr;
    std::uint64_t revision_ = 0;  // The newest one of the directory that any node has seen.
    std::map<NodeId, bool> names_tokyo_;
    std::map<std::string, std::string> last_told_;  // By topic.
};

void print_checks(const std::map<std::string, std::uint64_t>& counts, const Output& output) {
    Table table({right("the checkers saw"), "what"});
    if (counts.at("lossy failovers") == 0) {  // Else writes may vanish, as the keyspace allows.
        table.row(
            {grouped(counts.at("operations checked")), "operations, checked for linearizability"});
        table.row({grouped(counts.at("levels checked")),
                   "answers to clients who travel between regions"});
    }
    table.row({grouped(counts.at("writes read back")), "writes that were read back at the end"});
    table.row({grouped(counts.at("writes lost")), "of those were acknowledged, and lost"});
    table.row({grouped(counts.at("orphans listed")), "writes that the old home listed as orphans"});
    table.row({grouped(counts.at("faster than light")),
               "answers that Tokyo's clock made faster than light"});
    table.print(output);
}

}  // namespace

Exit run_sim_demo(const SimDemo& options, const Output& output) {
    output.out << "Three DistKV nodes run on a simulated planet, in Virginia, Ireland and Tokyo.\n"
                  "Redis clients write and read through all of them for two simulated minutes.\n\n";
    const Stopwatch stopwatch;
    Narrator narrator(output);
    const scenario::ClusterReport report =
        scenario::run_cluster({.seed = options.seed,
                               .nodes = 3,
                               .calm = true,
                               .regions = scenario::three_continents(),
                               .branches = true,
                               .disasters = true,
                               .random_disasters = false,
                               .length = 2min,
                               .plan = [&](sim::Planet& planet) { narrator.plan(planet); },
                               .watch = [&](const node::Running& node) { narrator.watch(node); }});
    output.out << '\n';
    print_checks(report.figures, output);
    const bool kept = report.violations.empty();
    output.out << '\n'
               << grouped(report.events) << " events in " << short_text(stopwatch.elapsed()) << ": "
               << output.paint(kept ? "no promise was broken"
                                    : counted(report.violations.size(), "violation"),
                               kept ? Tone::kGood : Tone::kBad)
               << ".\n";
    for (const std::string& violation : report.violations) {
        output.out << "  " << violation << '\n';
    }
    output.out << "The same seed always gives this run; its trace hash is "
               << sim::hash_text(report.trace_hash)
               << ".\n\nNext: distkv sim cluster --regions 3 --disasters draws its faults from "
                  "the seed.\n";
    return kept ? Exit::kFine : Exit::kRefused;
}

namespace {

void add_swarm(Verb verb, SwarmOptions& into) {
    verb.option({"--seed", "N"}, into.seed,
                "The first seed (default 1); everything follows from it")
        .option({"--seeds", "N"}, into.seeds, "How many seeds, one after the other (default 1)",
                {1, kSeedsMax})
        .option({"--for", "TIME"}, into.length,
                "Simulated time of each run, like 60s, 10m, 1h30m (default " +
                    exact_text(into.length) + ")",
                {kSimulatedMin, kSimulatedMax})
        .option({"--jobs", "N"}, into.jobs,
                "Seeds run at a time (default 2, at most one a core); changes no result",
                {1, kJobsMax})
        .flag("--calm", into.calm, "No faults at all")
        .flag("--strict", into.strict,
              "Exit code 1 also when a kind of fault never fired, or when under half of the "
              "operations had a definite outcome")
        .json("A line of JSON for each seed, and one for all at the end")
        .option({"--hash-list", "FILE"}, into.hash_list,
                "Write `seed hash` for each seed to a file");
}

void add_sim_demo(Verb sim) {
    auto& into = sim.keep<SimDemo>();
    sim.add("demo", "Narrate a short run of three regions under faults", help::kDemo,
            help::kDemoExamples)
        .option({"--seed", "N"}, into.seed, "Another run of the same story (default 1)")
        .runs(run_sim_demo, into);
}

void add_sim_raft(Verb sim) {
    auto& into = sim.keep<SimRaft>();
    Verb verb =
        sim.add("raft", "Check Raft groups under faults", help::kRaftSim, help::kRaftSimExamples);
    verb.runs(run_sim_raft, into)
        .option({"--voters", "N"}, into.voters,
                "Voters of each group at the beginning, 1 to 9 (default 3)",
                {1, scenario::kVotersMax});
    add_swarm(verb, into);
    verb.flag("--members-stay", into.members_stay,
              "No member joins or leaves, unless its disk is lost")
        .option({"--trace", "FILE"}, into.trace,
                "Write every message and every change of a replica's state to a file, a JSON "
                "object a line (one seed)");
}

void add_sim_cluster(Verb sim) {
    auto& into = sim.keep<SimCluster>();
    Verb verb = sim.add("cluster", "Check whole nodes and their clients under faults",
                        help::kClusterSim, help::kClusterSimExamples);
    verb.runs(run_sim_cluster, into)
        .option({"--nodes", "N"}, into.nodes,
                "Nodes of a cluster in one region, 1 to 300 (default: 1, 3, 5 or 9, by the seed)",
                {1, scenario::kClusterNodesMax})
        .option({"--regions", "N"}, into.regions,
                "Regions, 1 to 5 (default 1): Virginia, where keys have their home, and Ireland, "
                "Tokyo, Sao Paulo and Singapore, which follow",
                {1, scenario::kRegionsMax})
        .option({"--nodes-per-region", "N"}, into.nodes_per_region,
                "Nodes in each of several regions, 1 to 60 (default: 1 or 3, by the seed)",
                {1, scenario::kClusterNodesMax / scenario::kRegionsMax})
        .flag("--disasters", into.disasters,
              "Whole regions die, are cut off and return; others take over (needs --regions 3 or "
              "more)")
        .flag("--transactions", into.transactions,
              "Clients run transactions across partitions, and faults strike between the steps of "
              "a commit")
        .flag(
            "--active", into.active,
            "Clients write to an active keyspace in all regions, which are cut off in turn (needs "
            "--regions)")
        .flag("--splits", into.splits,
              "The keyspace begins with one or two partitions, and they split while it serves")
        .flag("--feeds", into.feeds,
              "Consumers follow the changes of the keyspace through any node, and replay them; one "
              "restores a copy")
        .flag(
            "--global", into.global,
            "With --disasters: the keyspace becomes global and primary again, and its voters move")
        .flag("--places", into.places,
              "With --disasters: tags and the sun move homes; a keyspace is pinned, gets children, "
              "or changes between all modes")
        .flag("--event-streams", into.event_streams,
              "Clients race to append events, repeat what has an unknown outcome, and fold them; "
              "with --feeds, a view and an index follow theirs")
        .flag("--mixed", into.mixed,
              "Each seed draws its own size and features, starts nodes with wrong clocks, and ends "
              "with a backup, a restore and a comparison")
        .flag("--lifetimes", into.lifetimes, "Clients let the fields of hashes expire")
        .option(
            {"--reactors", "N"}, into.reactors,
            "Each node has up to this many reactors, which stall separately (default: 1 or 4, by "
            "the seed)",
            {1, 16})
        .option({"--example", "NAME"}, into.example,
                "Clients play an application of examples/, and its promise is checked: auction, "
                "inventory, ledger, chat or all");
    add_swarm(verb, into);
    verb.option({"--trace", "FILE"}, into.trace,
                "Write the logs of the nodes to a file (one seed)");
}

}  // namespace

void add_sim_verbs(Verb program) {
    Verb sim =
        program.add("sim", "Run a scenario in the simulator", help::kSim, help::kSimExamples);
    add_sim_raft(sim);
    add_sim_cluster(sim);
    add_sim_demo(sim);
}

namespace {

// Reads the next line without its newline. Stops once the line is too long, so that a stream
// without newlines cannot fill the memory.
bool next_line(std::istream& in, std::string& line) {
    line.clear();
    char c = 0;
    while (in.get(c) && c != '\n') {
        line += c;
        if (line.size() > raft_lab::kLineBytesMax) {
            break;
        }
    }
    return in || !line.empty();
}

Result<void> replay(std::istream& in, const RaftReplay& options, const Output& output) {
    raft_lab::Script script;
    std::string line;
    while (next_line(in, line)) {
        const bool acted = TRY(script.take(line));
        const std::vector<std::string> happened = script.lab().take_trace();
        if (!acted) {
            continue;
        }
        if (options.trace) {
            output.out << "> " << line << '\n';
        }
        for (const std::string& each : options.trace ? happened : script.lab().describe()) {
            output.out << each << '\n';
        }
        // A user who types the lines wants to see the answers.
        output.out << std::flush;
    }
    return {};
}

Result<void> replay(const RaftReplay& options, const Output& output) {
    if (options.file != "-") {
        std::istringstream in(TRY(read_config_file(options.file)));
        return replay(in, options, output);
    }
    std::istringstream nothing;
    return replay(output.in != nullptr ? *output.in : nothing, options, output);
}

}  // namespace

Exit run_raft_replay(const RaftReplay& options, const Output& output) {
    if (const Result<void> done = replay(options, output); !done) {
        output.out << std::flush;
        return complain(output, Exit::kBadUsage, done.error().detail);
    }
    return Exit::kFine;
}

}  // namespace distkv::cli
