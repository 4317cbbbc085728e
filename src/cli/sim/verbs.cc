#include "cli/sim/verbs.h"

#include "cli/arguments.h"
#include "cli/help_text.h"
#include "cli/sim/cluster.h"
#include "cli/sim/demo.h"
#include "cli/sim/raft.h"
#include "scenario/cluster/run.h"
#include "scenario/raft/run.h"

namespace distkv::cli {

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
                "Tokyo, "
                "Sao Paulo and Singapore, which follow",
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

}  // namespace distkv::cli
