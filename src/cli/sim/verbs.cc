#include "cli/sim/verbs.h"

#include <CLI/CLI.hpp>

#include "cli/arguments.h"
#include "cli/help_text.h"
#include "scenario/cluster/run.h"
#include "scenario/raft/run.h"

namespace distkv::cli {

namespace {

void add_swarm(CLI::App& app, SwarmOptions& into) {
    add_whole(app, "--seed", into.seed, {})
        ->description("The first seed (default 1); everything follows from it");
    add_whole(app, "--seeds", into.seeds, {1, kSeedsMax})
        ->description("How many seeds, one after the other (default 1)");
    add_span(app, "--for", into.length, {kSimulatedMin, kSimulatedMax})
        ->description("Simulated time of each run, like 60s, 10m, 1h30m (default " +
                      exact_text(into.length) + ")");
    add_whole(app, "--jobs", into.jobs, {1, kJobsMax})
        ->description("Seeds run at a time (default 2, at most one a core); changes no result");
    add_flag(app, "--calm", into.calm, "No faults at all");
    add_flag(app, "--strict", into.strict,
             "Exit code 1 also when a kind of fault never fired, or when under half of the "
             "operations had a definite outcome");
    add_flag(app, "--json", into.json, "A line of JSON for each seed, and one for all at the end");
    app.add_option("--hash-list", into.hash_list, "Write `seed hash` for each seed to a file")
        ->type_name("FILE");
}

}  // namespace

void SimVerbs::add_to(CLI::App& program, Actions& actions) {
    CLI::App& sim =
        add_verb(program, "sim", "Run a scenario in the simulator", help::kSim, help::kSimExamples);
    add_raft(sim, actions);
    add_cluster(sim, actions);
    add_demo(sim, actions);
}

void SimVerbs::add_demo(CLI::App& sim, Actions& actions) {
    CLI::App& app = add_verb(sim, "demo", "Narrate a short run of three regions under faults",
                             help::kDemo, help::kDemoExamples);
    add_whole(app, "--seed", demo_.seed, {})
        ->description("Another run of the same story (default 1)");
    actions[&app] = [this](const Output& output) { return run_sim_demo(demo_, output); };
}

void SimVerbs::add_raft(CLI::App& sim, Actions& actions) {
    CLI::App& app = add_verb(sim, "raft", "Check Raft groups under faults", help::kRaftSim,
                             help::kRaftSimExamples);
    actions[&app] = [this](const Output& output) { return run_sim_raft(raft_, output); };
    add_whole(app, "--voters", raft_.voters, {1, scenario::kVotersMax})
        ->description("Voters of each group at the beginning, 1 to 9 (default 3)");
    add_swarm(app, raft_);
    add_flag(app, "--members-stay", raft_.members_stay,
             "No member joins or leaves, unless its disk is lost");
    app.add_option("--trace", raft_.trace,
                   "Write every message and every change of a replica's state to a file, a JSON "
                   "object a line (one seed)")
        ->type_name("FILE");
}

void SimVerbs::add_cluster(CLI::App& sim, Actions& actions) {
    CLI::App& app = add_verb(sim, "cluster", "Check whole nodes and their clients under faults",
                             help::kClusterSim, help::kClusterSimExamples);
    actions[&app] = [this](const Output& output) { return run_sim_cluster(cluster_, output); };
    add_whole(app, "--nodes", cluster_.nodes, {1, scenario::kClusterNodesMax})
        ->description(
            "Nodes of a cluster in one region, 1 to 9 (default: 1, 3, 5 or 9, by the seed)");
    add_whole(app, "--regions", cluster_.regions, {1, scenario::kRegionsMax})
        ->description(
            "Regions, 1 to 5 (default 1): Virginia, where keys have their home, and Ireland, "
            "Tokyo, "
            "Sao Paulo and Singapore, which follow");
    add_whole(app, "--nodes-per-region", cluster_.nodes_per_region, {1, 3})
        ->description("Nodes in each of several regions, 1 to 3 (default: 1 or 3, by the seed)");
    add_flag(
        app, "--disasters", cluster_.disasters,
        "Whole regions die, are cut off and return; others take over (needs --regions 3 or more)");
    add_flag(app, "--transactions", cluster_.transactions,
             "Clients run transactions across partitions, and faults strike between the steps of "
             "a commit");
    add_flag(app, "--active", cluster_.active,
             "Clients write to an active keyspace in all regions, which are cut off in turn (needs "
             "--regions)");
    add_flag(app, "--feeds", cluster_.feeds,
             "Consumers follow the changes of the keyspace through any node, and replay them; one "
             "restores a copy");
    add_flag(
        app, "--global", cluster_.global,
        "With --disasters: the keyspace becomes global and primary again, and its voters move");
    add_flag(app, "--places", cluster_.places,
             "With --disasters: tags and the sun move homes; a keyspace is pinned, gets children, "
             "or changes between all modes");
    add_flag(app, "--event-streams", cluster_.event_streams,
             "Clients race to append events, repeat what has an unknown outcome, and fold them; "
             "with --feeds, a view and an index follow theirs");
    add_flag(app, "--mixed", cluster_.mixed,
             "Each seed draws its own size and features, starts nodes with wrong clocks, and ends "
             "with a backup, a restore and a comparison");
    add_flag(app, "--lifetimes", cluster_.lifetimes, "Clients let the fields of hashes expire");
    add_whole(app, "--reactors", cluster_.reactors, {1, 16})
        ->description(
            "Each node has up to this many reactors, which stall separately (default: 1 or 4, by "
            "the seed)");
    app.add_option("--example", cluster_.example,
                   "Clients play an application of examples/, and its promise is checked: auction, "
                   "inventory, ledger, chat or all")
        ->type_name("NAME");
    add_swarm(app, cluster_);
    app.add_option("--trace", cluster_.trace, "Write the logs of the nodes to a file (one seed)")
        ->type_name("FILE");
}

}  // namespace distkv::cli
