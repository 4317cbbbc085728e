#include "cli/server/router.h"

#include "admin/http_call.h"
#include "cli/arguments.h"
#include "cli/login.h"
#include "cli/server/keyring.h"
#include "node/settings/settings.h"
#include "os/endpoint.h"
#include "os/node.h"
#include "world/scope.h"

namespace distkv::cli {

namespace {

// As for other verbs, a node without a scheme speaks TLS if an authority is named.
Result<gateway::ProxiedNode> parse_routed_node(const std::string& text, const Router& options) {
    if (text.contains('@') && text.find(':') < text.rfind('@')) {
        return fail(Errc::kInvalid,
                    "the URL of a node takes no user or password; each client sends its own");
    }
    const std::size_t equals = text.find('=');
    const auto url = parse_server_url(equals == std::string::npos ? "" : text.substr(equals + 1));
    if (!url || url->is_redis() || !url->user.empty()) {
        return fail(Errc::kInvalid,
                    in_quotes(text) + " is not a node; use one like us-east=https://10.0.0.1:8009");
    }
    const std::string region = text.substr(0, equals);
    const std::size_t at = region.find('@');
    const auto place = geo::locate(at == std::string::npos ? region : region.substr(at + 1));
    if (!place) {
        return fail(Errc::kInvalid, in_quotes(text) + ": " + place.error().detail);
    }
    const std::string host = TRY(os::parse_endpoint(url->address)).host;
    const bool has_tls = url->scheme.empty() ? !or_variable(options.ca, "DISTKV_CA").empty()
                                             : url->scheme == "https";
    if (!has_tls && !node::is_loopback(host) && !options.insecure) {
        return fail(Errc::kInvalid, "passwords would travel to " + url->address +
                                        " in the clear; use https://, or --insecure if the "
                                        "network is trusted");
    }
    return gateway::ProxiedNode{.region = geo::spelled(region.substr(0, at)),
                                .at = *place,
                                .endpoint = url->address,
                                .tls_host = has_tls ? host : ""};
}

// Returns the address in numbers, so that the one that was judged is the one that is opened.
Result<std::string> endpoint_of_router(const Router& options) {
    if (options.listen_cert.empty() != options.listen_key.empty()) {
        return fail(Errc::kInvalid,
                    "a certificate needs its key; give both --listen-cert and --listen-key");
    }
    const auto addresses = TRY(os::resolve(TRY(os::parse_endpoint(options.listen))));
    std::string address = to_string(addresses.front());
    if (!options.listen_cert.empty()) {
        return std::string(admin::kTlsScheme) + address;
    }
    if (!address.starts_with("127.") && !address.starts_with("[::1]") && !options.insecure) {
        return fail(Errc::kInvalid,
                    "other machines can reach " + address +
                        ", and their passwords would travel in the clear; use --listen-cert "
                        "and --listen-key, or --insecure if the network is trusted");
    }
    return address;
}

Task<void> reload_router_certificates(World& world, os::Node& process, world::Signal& hung_up) {
    for (;;) {
        co_await hung_up.wait();
        co_await reload_and_log(world, [&process] { return process.reload_certificates(); });
    }
}

}  // namespace

Task<Result<void>> route_until_stopped(World& world, gateway::RegionProxy& proxy) {
    CO_TRY(co_await proxy.start());
    while (!world.stopping()) {
        co_await world.stop_signal().wait();
    }
    co_await proxy.stop();
    co_return Result<void>();
}

Result<Exit> run_router(const Router& options, const Output& output) {
    const auto endpoint = endpoint_of_router(options);
    if (!endpoint) {
        return complain(output, Exit::kBadUsage, "--listen: " + endpoint.error().detail);
    }
    std::vector<gateway::ProxiedNode> nodes;
    for (const std::string& text : options.nodes) {
        nodes.push_back(TRY(parse_routed_node(text, options)));
    }
    std::optional<world::Signal> hung_up;
    const auto process = TRY(os::Node::make(
        {.node = {1},
         .client_tls = os::TlsOptions{.ca_file = or_variable(options.ca, "DISTKV_CA"),
                                      .certificate_file = options.listen_cert,
                                      .key_file = options.listen_key},
         .stop_on_signals = true,
         .on_hangup = [&hung_up] {
             if (hung_up) {
                 hung_up->wake_all();
             }
         }}));
    Result<void> outcome;
    process->start([&](World& world) -> Task<void> {
        gateway::RegionProxy proxy(
            world,
            {.endpoint = *endpoint, .connections_max = options.connections, .silence_max = 2min},
            nodes, options.networks);
        world::Scope watching(world.scheduler());
        watching.spawn("watch", proxy.watch());
        watching.spawn("reload", reload_router_certificates(world, *process,
                                                            hung_up.emplace(world.scheduler())));
        outcome = co_await route_until_stopped(world, proxy);
    });
    process->join();
    return outcome ? Exit::kFine : complain(output, Exit::kRefused, outcome.error().detail);
}

}  // namespace distkv::cli
