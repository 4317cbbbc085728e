#include "cli/sim/cluster.h"

#include "scenario/cluster/run.h"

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
        // Only some seeds give a node several reactors; disks go as a whole, with their
        // node, because damage in the middle of a cluster that shrinks may cost a majority.
        .never = {sim::Fault::kReactorDelay, sim::Fault::kDiskReadError, sim::Fault::kDiskBitFlip}};
}

Result<Exit> run_sim_cluster(const SimCluster& options, const Output& output) {
    if (options.mixed && !options_of(options).empty()) {
        return complain(
            output, Exit::kBadUsage,
            "--mixed draws the size and the features from the seed; leave out their options");
    }
    if (options.regions == 1 ? options.nodes_per_region > 0 : options.nodes > 0) {
        return complain(output, Exit::kBadUsage,
                        options.regions == 1
                            ? "--nodes-per-region is for --regions 2 and more; use --nodes"
                            : "--nodes is for one region; use --nodes-per-region");
    }
    if (options.active && (options.regions < 2 || options.disasters)) {
        return complain(
            output, Exit::kBadUsage,
            "--active needs --regions 2 to 5, and brings its own faults instead of --disasters");
    }
    if ((options.global || options.places) && !options.disasters) {
        return complain(output, Exit::kBadUsage,
                        "--global and --places need --disasters and --regions 3 to 5");
    }
    if (options.disasters && options.regions < 3) {
        return complain(output, Exit::kBadUsage,
                        "--disasters needs a majority that survives the loss of a region; use "
                        "--regions 3 to 5");
    }
    if (!options.example.empty() && std::ranges::count(scenario::kExamples, options.example) == 0) {
        return complain(output, Exit::kBadUsage,
                        fmt::format("the simulator has no example '{}'; use auction, inventory, "
                                    "ledger, chat or all",
                                    options.example));
    }
    return run_swarm(options, cluster_scenario(options), output);
}

}  // namespace distkv::cli
