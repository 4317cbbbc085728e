#include "cli/server/verbs.h"

#include <ranges>
#include <string>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>

#include "admin/api/cluster.h"
#include "base/limits.h"
#include "cli/help_text.h"
#include "cli/options.h"

namespace distkv::cli {

namespace {

constexpr std::uint64_t kDevNodesMax = 9;
constexpr std::uint64_t kCertDaysMax = 36'500;
constexpr std::uint64_t kDevPortMax = 55'000;  // Ports for peers stand 10,000 above.

// "NETWORK REGION,NETWORK REGION".
base::Result<node::ClientNetworks> parse_networks(const std::string& text) {
    std::vector<std::string> each;
    for (const auto part : std::views::split(text, ',')) {
        each.emplace_back(part.begin(), part.end());
    }
    auto networks = node::parse_client_networks(each);
    return networks ? std::move(networks)
                    : base::fail(base::Errc::kInvalid,
                                 in_quotes(text) + " is not valid; use " + networks.error().detail);
}

}  // namespace

void ServerVerbs::add_to(CLI::App& program, Actions& actions) {
    add_dev(program, actions);
    add_init(program, actions);
    add_server(program, actions);
    add_router(program, actions);
    add_cert(program, actions);
}

void ServerVerbs::add_init(CLI::App& program, Actions& actions) {
    CLI::App& app = add_verb(program, "init", "Make the settings and secrets of a new cluster",
                             help::kInit, help::kInitExamples);
    app.add_option("regions", init_.regions, "Each region with its machines; the first is the home")
        ->type_name("REGION=HOST,...")
        ->required();
    app.add_option("--out", init_.out, "The folder to make")->type_name("DIR")->required();
    add_whole(app, "--hours", init_.hours, {1, admin::kTokenSecondsMax / 3600})
        ->description("The time that the machines have to join (default 24)");
    actions[&app] = [this](const Output& output) { return run_init(init_, output); };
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

void ServerVerbs::add_router(CLI::App& program, Actions& actions) {
    CLI::App& app = add_verb(program, "router", "Run one HTTP port in front of several regions",
                             help::kRouter, help::kRouterExamples);
    app.add_option("nodes", router_.nodes, "The HTTP port of each node, with its region")
        ->type_name("REGION=URL")
        ->required();
    app.add_option("--ca", router_.ca, "The nodes' authority (DISTKV_CA; default: the system's)")
        ->type_name("FILE");
    app.add_option("--listen", router_.listen, "Where clients connect (default 127.0.0.1:8009)")
        ->type_name("HOST:PORT");
    app.add_option("--listen-cert", router_.listen_cert, "Speak TLS to clients, and show this")
        ->type_name("FILE");
    app.add_option("--listen-key", router_.listen_key, "Its key")->type_name("FILE");
    add_flag(app, "--insecure", router_.insecure,
             "Allow plain HTTP with clients and nodes on other machines");
    add_whole(app, "--connections", router_.connections, {1, base::limits::kStreamsPerListenerMax})
        ->description("The most client connections (default 1000)");
    add_parsed(app, {.name = "--networks", .type = "LIST"}, router_.networks, parse_networks)
        ->description("The regions of clients that name none, by address: '10.1.0.0/16 us-east'");
    actions[&app] = [this](const Output& output) { return run_router(router_, output); };
}

void ServerVerbs::add_dev(CLI::App& program, Actions& actions) {
    CLI::App& app = add_verb(program, "dev", "Run three regions on this machine", help::kDev,
                             help::kDevExamples);
    add_parsed(app, {.name = "--nodes-per-region", .type = "1|3"}, dev_.nodes_per_region,
               [](const std::string& text) -> base::Result<std::uint64_t> {
                   return text == "1" || text == "3"
                              ? base::Result<std::uint64_t>(text == "1" ? 1 : 3)
                              : base::fail(base::Errc::kInvalid,
                                           in_quotes(text) + " is not valid; use 1 or 3");
               })
        ->description("In us-east, eu-west and asia-pac (default 1, or as many as --data has)");
    add_parsed(app, {.name = "--wan", .type = "real|none|FACTOR"}, dev_.wan,
               [](const std::string& text) -> base::Result<double> {
                   return text == "real"   ? 1.0
                          : text == "none" ? 0.0
                                           : parse_decimal(text, {.min = 0, .max = 10});
               })
        ->description(
            "Round trips between regions: 80, 145 and 212 ms (default), none, or a multiple of the "
            "real ones");
    add_whole(app, "--nodes", dev_.nodes, {1, kDevNodesMax})
        ->description("Instead of a planet, a cluster of 1 to 9 nodes in one region");
    add_whole(app, "--resp", dev_.resp, {1, kDevPortMax})
        ->description("The first port for Redis clients; the next ones follow (default 7001)");
    add_whole(app, "--http", dev_.http, {1, kDevPortMax})
        ->description("The first port for HTTP; the next ones follow (default 8009)");
    app.add_option("--listen", dev_.listen,
                   "The address to listen on, like 0.0.0.0 for containers. Any client can read and "
                   "erase everything (default 127.0.0.1)")
        ->type_name("ADDRESS");
    add_parsed(app, {.name = "--networks", .type = "LIST"}, dev_.networks, parse_networks)
        ->description(
            "The regions of clients that name none, by address: '10.1.0.0/16 us-east,10.2.0.0/16 "
            "eu-west'");
    app.add_option("--data", dev_.data,
                   "Keep the data in this directory, for the next `distkv dev`")
        ->type_name("DIR");
    app.add_option("--ready-file", dev_.ready_file,
                   "A file that exists while it serves, with its addresses as JSON")
        ->type_name("FILE");
    add_flag(app, "--verbose", dev_.verbose, "Print the nodes' logs on standard error");
    actions[&app] = [this](const Output& output) { return run_dev(dev_, output); };
}

void ServerVerbs::add_cert(CLI::App& program, Actions& actions) {
    CLI::App& cert = add_verb(program, "cert", "Create TLS certificates for nodes and users",
                              help::kCert, help::kCertExamples);
    const auto add = [&](const std::string& name, std::string_view one_line, std::string_view text,
                         std::string_view examples, auto run) -> CLI::App& {
        CLI::App& app = add_verb(cert, name, one_line, text, examples);
        app.add_option("--out", cert_.out, "The folder for the authority and all that it signs")
            ->type_name("DIR")
            ->required();
        add_whole(app, "--days", cert_.days, {1, kCertDaysMax})
            ->description("Days until it expires (default 3650)");
        actions[&app] = [this, run](const Output& output) { return run(cert_, output); };
        return app;
    };
    add("create", "Create a certificate authority for the nodes of one cluster", help::kCertCreate,
        help::kCertCreateExamples, run_cert_create);
    CLI::App& node = add("node", "Create a certificate for a node", help::kCertNode,
                         help::kCertNodeExamples, run_cert_node);
    node.add_option("--name", cert_.name,
                    "node-7 is valid only for node 7; any other name for every node")
        ->type_name("NAME")
        ->required();
    node.add_option("--host", cert_.hosts, "A name or address that clients call; may be repeated")
        ->type_name("HOST")
        ->allow_extra_args(false);
    add("client", "Create a certificate that names a user", help::kCertClient,
        help::kCertClientExamples, run_cert_client)
        .add_option("user", cert_.name, "The name of the user")
        ->type_name("NAME")
        ->required();
}

}  // namespace distkv::cli
