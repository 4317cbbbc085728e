#include "cli/server/verbs.h"

#include <ranges>
#include <string>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>

#include "cli/admin/failover.h"
#include "cli/help_text.h"
#include "cli/options.h"

namespace distkv::cli {

namespace {

constexpr std::uint64_t kDevNodesMax = 9;
constexpr std::uint64_t kCertDaysMax = 36'500;
constexpr std::uint64_t kDevPortMax = 55'000;  // Ports for peers stand 10,000 above.

// Completes a verb that asks a running node: --at, --json, and `run` as its action.
template <class Question, class Run>
CLI::App& asks_a_node(CLI::App& app, Question& question, Actions& actions, Run run) {
    app.add_option("--at", question.at, "The HTTP endpoint of any node (default localhost:8009)")
        ->type_name("HOST:PORT");
    add_flag(app, "--json", question.json, "One line of JSON");
    actions[&app] = [&question, run](const Output& output) { return run(question, output); };
    return app;
}

// "NETWORK REGION,NETWORK REGION".
base::Result<node::ClientNetworks> parse_networks(const std::string& text) {
    std::vector<std::string> each;
    for (const auto part : std::views::split(text, ',')) {
        each.emplace_back(part.begin(), part.end());
    }
    auto networks = node::parse_client_networks(each);
    return networks
               ? std::move(networks)
               : base::fail(base::Errc::kInvalid, in_quotes(text) + " cannot be; " +
                                                      networks.error().detail + " would be right");
}

}  // namespace

void ServerVerbs::add_to(CLI::App& program, Actions& actions) {
    add_dev(program, actions);
    add_planet(program, actions);
    add_server(program, actions);
    add_cluster(program, actions);
    add_keyspace(program, actions);
    add_cert(program, actions);
    add_region(program, actions);
    add_failover(program, actions);
    add_orphans(program, actions);
}

void ServerVerbs::add_server(CLI::App& program, Actions& actions) {
    CLI::App& app = add_verb(program, "server", "Run a node of a cluster", help::kServer,
                             help::kServerExamples);
    app.add_option("--config", server_.config, "Its settings, in TOML")
        ->type_name("FILE")
        ->required();
    actions[&app] = [this](const Output& output) {
        server_.environment = environment_of_settings();
        return run_server(server_, output);
    };
}

void ServerVerbs::add_dev(CLI::App& program, Actions& actions) {
    CLI::App& app = add_verb(program, "dev", "Run a small planet here, to play with", help::kDev,
                             help::kDevExamples);
    add_parsed(app, {.name = "--nodes-per-region", .type = "1|3"}, dev_.nodes_per_region,
               [](const std::string& text) -> base::Result<std::uint64_t> {
                   return text == "1" || text == "3"
                              ? base::Result<std::uint64_t>(text == "1" ? 1 : 3)
                              : base::fail(base::Errc::kInvalid,
                                           in_quotes(text) + " cannot be; 1 or 3 would be right");
               })
        ->description("In us-east, eu-west and asia-pac (default 1, or as many as --data has)");
    add_parsed(app, {.name = "--wan", .type = "real|none|FACTOR"}, dev_.wan,
               [](const std::string& text) -> base::Result<double> {
                   return text == "real"   ? 1.0
                          : text == "none" ? 0.0
                                           : parse_decimal(text, {.min = 0, .max = 10});
               })
        ->description(
            "Round trips between regions: 80, 145 and 212 ms (default), none, or so "
            "many times the real ones");
    add_whole(app, "--nodes", dev_.nodes, {1, kDevNodesMax})
        ->description("Instead of a planet, a cluster of 1 to 9 nodes in one region");
    add_whole(app, "--resp", dev_.resp, {1, kDevPortMax})
        ->description("The first port for Redis clients; the next ones follow (default 7001)");
    add_whole(app, "--http", dev_.http, {1, kDevPortMax})
        ->description("The first port for HTTP; the next ones follow (default 8009)");
    app.add_option("--listen", dev_.listen,
                   "Where clients can come from outside, like 0.0.0.0 from containers. Whoever "
                   "connects can read and erase everything (default 127.0.0.1)")
        ->type_name("ADDRESS");
    add_parsed(app, {.name = "--networks", .type = "LIST"}, dev_.networks, parse_networks)
        ->description(
            "Where clients are who do not say it, by their addresses: '10.1.0.0/16 "
            "us-east,10.2.0.0/16 eu-west'");
    app.add_option("--data", dev_.data,
                   "A directory that stays: the next `distkv dev` on it has everything again")
        ->type_name("DIR");
    app.add_option("--ready-file", dev_.ready_file,
                   "Is there while it serves, and says where, as JSON")
        ->type_name("FILE");
    add_flag(app, "--verbose", dev_.verbose, "What nodes log, on standard error");
    actions[&app] = [this](const Output& output) { return run_dev(dev_, output); };
}

void ServerVerbs::add_planet(CLI::App& program, Actions& actions) {
    CLI::App& planet =
        add_verb(program, "planet", "Cut links and kill regions of `distkv dev`, and heal it",
                 help::kPlanet, help::kPlanetExamples);
    const auto add = [&](const std::string& name, std::string_view one_line) -> CLI::App& {
        CLI::App& app = add_verb(planet, name, one_line, help::kPlanet, help::kPlanetExamples);
        return asks_a_node(app, planet_, actions, [name](PlanetFault& asked, const Output& output) {
            asked.fault = name == "status" ? "" : name;
            return run_planet(asked, output);
        });
    };
    const auto region = [](CLI::App& app, const char* name, std::string& into, const char* what) {
        return app.add_option(name, into, what)->type_name("REGION");
    };
    CLI::App& cut = add("cut", "Two regions do not hear each other, or one hears nobody");
    region(cut, "region", planet_.region, "This one")->required();
    region(cut, "other", planet_.other, "From this one (default: from all others)");
    CLI::App& slow = add("slow", "Two regions are farther apart");
    region(slow, "region", planet_.region, "One of them")->required();
    region(slow, "other", planet_.other, "The other")->required();
    slow.add_option("by", planet_.by, "How much longer there and back takes; 0ms: as before")
        ->type_name("TIME")
        ->required();
    CLI::App& skew = add("skew", "The clocks of a region are ahead or behind");
    region(skew, "region", planet_.region, "Which one")->required();
    skew.add_option("by", planet_.by, "How far ahead; -2s: behind")->type_name("TIME")->required();
    CLI::App& kill = add("kill", "The nodes of a region crash");
    region(kill, "region", planet_.region, "Which one")->required();
    CLI::App& revive = add("revive", "The nodes of a dead region start again, with their data");
    region(revive, "region", planet_.region, "Which one")->required();
    CLI::App& heal = add("heal", "Everything is as it was");
    region(heal, "region", planet_.region, "Only what concerns this one");
    region(heal, "other", planet_.other, "Only the link to this one");
    add("status", "Which faults are on");
}

void ServerVerbs::add_cluster(CLI::App& program, Actions& actions) {
    CLI::App& cluster = add_verb(program, "cluster", "Look after a cluster that runs",
                                 help::kCluster, help::kClusterExamples);
    const auto add = [&](const std::string& name, std::string_view one_line,
                         auto run) -> CLI::App& {
        CLI::App& app = add_verb(cluster, name, one_line, help::kCluster, help::kClusterExamples);
        return asks_a_node(app, cluster_, actions, run);
    };
    const auto names_a_node = [this](CLI::App& app) {
        app.add_option("node", cluster_.node, "Its number, as `cluster status` shows it")
            ->type_name("NODE")
            ->required();
    };
    add("status", "Nodes, keyspaces, and what is under way", run_cluster_status);
    add("add", "How to add a node, and wait until it has its share", run_cluster_add);
    names_a_node(add("drain", "Move everything away from a node", run_cluster_drain));
    names_a_node(add("undrain", "Let a node stay that was to be drained", run_cluster_undrain));
    CLI::App& remove =
        add("remove", "Take a drained node out; or a dead one, for ever", run_cluster_remove);
    names_a_node(remove);
    add_flag(remove, "--dead", cluster_.dead,
             "It will never come back: what it had is made anew from the others");
    CLI::App& move = add("move", "Move a replica of a partition to another node", run_cluster_move);
    add_whole(move, "--partition", cluster_.partition, {})->description("Which one")->required();
    add_whole(move, "--from", cluster_.from, {1, UINT64_MAX})->description("A node")->required();
    add_whole(move, "--to", cluster_.to, {1, UINT64_MAX})->description("Another")->required();
    move.add_option("--keyspace", cluster_.keyspace, "Whose partition it is (default `default`)")
        ->type_name("NAME");
    add_flag(add("rebalance", "Wait until nothing needs to move any more", run_cluster_rebalance),
             "--dry-run", cluster_.dry_run, "Only say what would move, and why");
    add("recover", "The last resort when most of the directory's voters are gone for good",
        run_cluster_recover)
        .add_option("--confirm", cluster_.confirm,
                    "The code of the plan; without it, the plan is only shown")
        ->type_name("CODE");
}

void ServerVerbs::add_keyspace(CLI::App& program, Actions& actions) {
    CLI::App& keyspace = add_verb(program, "keyspace", "Make keyspaces, and say what they promise",
                                  help::kKeyspace, help::kKeyspaceExamples);
    const auto add = [&](const std::string& name, std::string_view one_line,
                         auto run) -> CLI::App& {
        CLI::App& app =
            add_verb(keyspace, name, one_line, help::kKeyspace, help::kKeyspaceExamples);
        return asks_a_node(app, keyspace_, actions, run);
    };
    const auto named = [this](CLI::App& app) -> CLI::App& {
        app.add_option("name", keyspace_.name, "Which keyspace")->type_name("NAME")->required();
        return app;
    };
    const auto settings = [this](CLI::App& app) {
        return app.add_option("settings", keyspace_.settings, "Like history=24h, regions=a,b")
            ->type_name("WHAT=VALUE");
    };
    add("list", "Which there are, and what each promises", run_keyspace_list);
    named(add("describe", "What one promises, and how many keys it has", run_keyspace_describe));
    settings(named(add("create", "Make one", run_keyspace_create)));
    CLI::App& set = named(add("set", "Change what one promises", run_keyspace_set));
    settings(set)->required();
    add_flag(set, "--yes", keyspace_.yes, "Even if it lowers the protection");
    add_flag(named(add("drop", "Erase one, with all its keys", run_keyspace_drop)), "--yes",
             keyspace_.yes, "It is meant");
}

void ServerVerbs::add_orphans(CLI::App& program, Actions& actions) {
    CLI::App& orphans = add_verb(program, "orphans", "Writes that a failover has lost",
                                 help::kOrphans, help::kOrphansExamples);
    const auto add = [&](const char* name, const char* one_line, auto run) -> CLI::App& {
        CLI::App& app = add_verb(orphans, name, one_line, help::kOrphans, help::kOrphansExamples);
        return asks_a_node(app, orphans_, actions, run);
    };
    CLI::App& list = add("list", "Key, value, time and client of each", run_orphans_list);
    list.add_option("--keyspace", orphans_.keyspace, "Only of this keyspace")->type_name("NAME");
    list.add_option("--limit", orphans_.limit, "At most so many (default: 1000)")->type_name("N");
    add_flag(list, "--open", orphans_.only_open, "Only those that are not resolved");
    add("show", "All about one, with its whole value", run_orphans_show)
        .add_option("id", orphans_.id, "As the list shows it")
        ->type_name("ID")
        ->required();
    CLI::App& resolve = add("resolve", "Write them again, or discard them", run_orphans_resolve);
    resolve.add_option("id", orphans_.id, "One orphan")->type_name("ID");
    resolve.add_option("--keyspace", orphans_.keyspace, "All open ones of this keyspace")
        ->type_name("NAME");
    resolve
        .add_option("--rule", orphans_.rule,
                    "newest, first-write, sum, minimum, union or discard (default: the keyspace's)")
        ->type_name("RULE");
}

void ServerVerbs::add_region(CLI::App& program, Actions& actions) {
    CLI::App& region = add_verb(program, "region", "Where regions are, and how far behind",
                                help::kRegion, help::kRegionExamples);
    const auto add = [&](const std::string& name, std::string_view one_line,
                         auto run) -> CLI::App& {
        CLI::App& app = add_verb(region, name, one_line, help::kRegion, help::kRegionExamples);
        return asks_a_node(app, region_, actions, run);
    };
    const auto named = [this](CLI::App& app) -> CLI::App& {
        app.add_option("region", region_.region, "Which region: us-east, US-EAST, us-east-1, ...")
            ->type_name("REGION")
            ->required();
        return app;
    };
    const auto of_keyspace = [this](CLI::App& app) {
        app.add_option("--keyspace", region_.keyspace, "Of this one alone (default: of all)")
            ->type_name("NAME");
    };
    add("status", "Nodes, distances, and how old what they have is", run_region_status);
    named(add("add", "Make a region known, or say where it is", run_region_add))
        .add_option("--place", region_.place,
                    "Latitude and longitude, like 50.11,8.68; not needed for known places")
        ->type_name("PLACE");
    of_keyspace(named(add("pause", "Send it nothing for a while", run_region_pause)));
    of_keyspace(named(add("resume", "Send it everything again", run_region_resume)));
}

void ServerVerbs::add_failover(CLI::App& program, Actions& actions) {
    CLI::App& failover = add_verb(program, "failover", "Move all homes out of a region",
                                  help::kFailover, help::kFailoverExamples);
    const auto add = [&](const std::string& name, std::string_view one_line, auto run) {
        CLI::App& app =
            add_verb(failover, name, one_line, help::kFailover, help::kFailoverExamples);
        if (name != "report") {
            app.add_option("region", region_.region, "The region to leave")
                ->type_name("REGION")
                ->required();
            app.add_option("--keyspace", region_.keyspace, "Only this one (default: all)")
                ->type_name("NAME");
        }
        asks_a_node(app, region_, actions, run);
    };
    add("plan", "What it would lose, and how long it would take", run_failover_plan);
    add("run", "Do it, and wait for the end", run_failover_run);
    add("report", "What past failovers took and lost", run_failover_report);
}

void ServerVerbs::add_cert(CLI::App& program, Actions& actions) {
    CLI::App& cert = add_verb(program, "cert", "Certificates, with which nodes know each other",
                              help::kCert, help::kCertExamples);
    const auto add = [&](const std::string& name, std::string_view one_line,
                         auto run) -> CLI::App& {
        CLI::App& app = add_verb(cert, name, one_line, help::kCert, help::kCertExamples);
        app.add_option("--out", cert_.out, "The folder for the authority and all that it signs")
            ->type_name("DIR")
            ->required();
        add_whole(app, "--days", cert_.days, {1, kCertDaysMax})
            ->description("So long it is valid (default 3650)");
        actions[&app] = [this, run](const Output& output) { return run(cert_, output); };
        return app;
    };
    add("create", "Make an authority for the nodes of one cluster", run_cert_create);
    add("node", "Make a certificate for a node", run_cert_node)
        .add_option("--name", cert_.name,
                    "node-7 is for the node with number 7 alone; another name for any node")
        ->type_name("NAME")
        ->required();
}

}  // namespace distkv::cli
