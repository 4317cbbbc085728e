#include "cli/server/verbs.h"

#include "admin/api/cluster.h"
#include "cli/dev/dev.h"
#include "cli/help_text.h"
#include "cli/server/init.h"
#include "cli/server/reset_password.h"
#include "cli/server/router.h"

namespace distkv::cli {

namespace {

constexpr std::uint64_t kDevNodesMax = 9;
constexpr std::uint64_t kCertDaysMax = 36'500;
constexpr std::uint64_t kDevPortMax = 55'000;  // Ports for peers stand 10,000 above.

// "NETWORK REGION,NETWORK REGION".
Result<gateway::ClientNetworks> parse_networks(const std::string& text) {
    std::vector<std::string> each;
    for (const auto part : std::views::split(text, ',')) {
        each.emplace_back(part.begin(), part.end());
    }
    auto networks = gateway::parse_client_networks(each);
    return networks ? std::move(networks)
                    : fail(Errc::kInvalid,
                           in_quotes(text) + " is not valid; use " + networks.error().detail);
}

void add_init_verb(Verb program) {
    auto& into = program.keep<Init>();
    program
        .add("init", "Make the settings and secrets of a new cluster", help::kInit,
             help::kInitExamples)
        .required({"regions", "REGION=HOST,..."}, into.regions,
                  "Each region with its machines; the first is the home")
        .required({"--out", "DIR"}, into.out, "The folder to make")
        .option({"--hours", "N"}, into.hours,
                "The time that the machines have to join (default 24)",
                {1, admin::kTokenSecondsMax / 3600})
        .runs(run_init, into);
}

void add_server_verb(Verb program) {
    auto& into = program.keep<Server>();
    program.add("server", "Run a node of a cluster", help::kServer, help::kServerExamples)
        .required({"--config", "FILE"}, into.config, "Its settings, in TOML")
        .runs([&into](const Output& output) {
            into.environment = environment_of_settings();
            return run_server(into, output);
        });
}

void add_router_verb(Verb program) {
    auto& into = program.keep<Router>();
    program
        .add("router", "Run one HTTP port in front of several regions", help::kRouter,
             help::kRouterExamples)
        .required({"nodes", "REGION=URL"}, into.nodes,
                  "The HTTP port of each node, with its region")
        .option({"--ca", "FILE"}, into.ca,
                "The nodes' authority (DISTKV_CA; default: the system's)")
        .option({"--listen", "HOST:PORT"}, into.listen,
                "Where clients connect (default 127.0.0.1:8009)")
        .option({"--listen-cert", "FILE"}, into.listen_cert, "Speak TLS to clients, and show this")
        .option({"--listen-key", "FILE"}, into.listen_key, "Its key")
        .flag("--insecure", into.insecure,
              "Allow plain HTTP with clients and nodes on other machines")
        .option({"--connections", "N"}, into.connections,
                "The most client connections (default 1000)",
                {1, base::limits::kStreamsPerListenerMax})
        .parsed({"--networks", "LIST"}, into.networks,
                "The regions of clients that name none, by address: '10.1.0.0/16 us-east'",
                parse_networks)
        .runs(run_router, into);
}

void add_dev_verb(Verb program) {
    auto& into = program.keep<Dev>();
    program.add("dev", "Run three regions on this machine", help::kDev, help::kDevExamples)
        .option({"file", "FILE"}, into.file,
                "A scenario's file, for its places, nodes and round trips (default: us-east, "
                "eu-west and asia-pac)")
        .parsed({"--nodes-per-region", "1|3"}, into.nodes_per_region,
                "In each region (default 1, or as many as the file or --data has)",
                [](const std::string& text) -> Result<std::uint64_t> {
                    return text == "1" || text == "3"
                               ? Result<std::uint64_t>(text == "1" ? 1 : 3)
                               : fail(Errc::kInvalid,
                                      in_quotes(text) + " is not valid; use 1 or 3");
                })
        .parsed(
            {"--wan", "real|none|FACTOR"}, into.wan,
            "Round trips between regions: 80, 145 and 212 ms (default), none, or a multiple of the "
            "real ones",
            [](const std::string& text) -> Result<double> {
                return text == "real"   ? 1.0
                       : text == "none" ? 0.0
                                        : parse_decimal(text, {.min = 0, .max = 10});
            })
        .option({"--nodes", "N"}, into.nodes,
                "Instead of a planet, a cluster of 1 to 9 nodes in one region", {1, kDevNodesMax})
        .option({"--resp", "N"}, into.resp,
                "The first port for Redis clients; the next ones follow (default 7001)",
                {1, kDevPortMax})
        .option({"--http", "N"}, into.http,
                "The first port for HTTP; the next ones follow (default 8009)", {1, kDevPortMax})
        .option({"--listen", "ADDRESS"}, into.listen,
                "The address to listen on, like 0.0.0.0 for containers. Any client can read and "
                "erase everything (default 127.0.0.1)")
        .parsed(
            {"--networks", "LIST"}, into.networks,
            "The regions of clients that name none, by address: '10.1.0.0/16 us-east,10.2.0.0/16 "
            "eu-west'",
            parse_networks)
        .option({"--data", "DIR"}, into.data,
                "Keep the data in this directory, for the next `distkv dev`")
        .option({"--ready-file", "FILE"}, into.ready_file,
                "A file that exists while it serves, with its addresses as JSON")
        .flag("--verbose", into.verbose, "Print the nodes' logs on standard error")
        .runs(run_dev, into);
}

void add_cert_verb(Verb program) {
    auto& into = program.keep<Cert>();
    Verb cert = program.add("cert", "Create TLS certificates for nodes and users", help::kCert,
                            help::kCertExamples);
    const auto add = [&](const std::string& name, std::string_view one_line, std::string_view text,
                         std::string_view examples, auto run) {
        return cert.add(name, one_line, text, examples)
            .required({"--out", "DIR"}, into.out,
                      "The folder for the authority and all that it signs")
            .option({"--days", "N"}, into.days, "Days until it expires (default 3650)",
                    {1, kCertDaysMax})
            .runs(run, into);
    };
    add("create", "Create a certificate authority for the nodes of one cluster", help::kCertCreate,
        help::kCertCreateExamples, run_cert_create);
    add("node", "Create a certificate for a node", help::kCertNode, help::kCertNodeExamples,
        run_cert_node)
        .required({"--name", "NAME"}, into.name,
                  "node-7 is valid only for node 7; any other name for every node")
        .option({"--host", "HOST"}, into.hosts,
                "A name or address that clients call; may be repeated")
        .one_at_a_time();
    add("client", "Create a certificate that names a user", help::kCertClient,
        help::kCertClientExamples, run_cert_client)
        .required({"user", "NAME"}, into.name, "The name of the user");
}

void add_reset_password_verb(Verb program) {
    auto& into = program.keep<ResetPassword>();
    program
        .add("reset-password", "Give a user a new password, on the machine of a running node",
             "Run it as the node's own system user. It needs no login, and works over no network. "
             "The user keeps its rights, and loses its other passwords. The audit log notes it.",
             "Try:\n  sudo -u distkv distkv reset-password --data /var/lib/distkv")
        .option({"user", "USER"}, into.user, "The name of the user (default `default`)")
        .required({"--data", "DIR"}, into.data, "The data directory of the node")
        .json()
        .runs(run_reset_password, into);
}

}  // namespace

void add_server_verbs(Verb program) {
    add_dev_verb(program);
    add_init_verb(program);
    add_server_verb(program);
    add_router_verb(program);
    add_cert_verb(program);
    add_reset_password_verb(program);
}

}  // namespace distkv::cli
