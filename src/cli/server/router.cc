#include "cli/server/router.h"

#include "cli/arguments.h"
#include "os/endpoint.h"
#include "os/node.h"
#include "world/scope.h"

namespace distkv::cli {

using base::Errc;
using base::Result;
using world::Task;
using namespace std::chrono_literals;

namespace {

Result<node::ProxiedNode> parse_routed_node(const std::string& text) {
    const std::size_t equals = text.find('=');
    const std::string endpoint = equals == std::string::npos ? "" : text.substr(equals + 1);
    if (!os::parse_endpoint(endpoint)) {
        return base::fail(Errc::kInvalid,
                          in_quotes(text) + " is not a node; use one like us-east=10.0.0.1:8009");
    }
    const std::string region = text.substr(0, equals);
    const std::size_t at = region.find('@');
    const auto place = geo::locate(at == std::string::npos ? region : region.substr(at + 1));
    if (!place) {
        return base::fail(Errc::kInvalid, in_quotes(text) + ": " + place.error().detail);
    }
    return node::ProxiedNode{
        .region = geo::spelled(region.substr(0, at)), .at = *place, .endpoint = endpoint};
}

// Returns the address in numbers, so that the one that was judged is the one that is opened.
Result<std::string> address_of_router(const Router& options) {
    const auto addresses = TRY(os::resolve(TRY(os::parse_endpoint(options.listen))));
    std::string address = to_string(addresses.front());
    if (!address.starts_with("127.") && !address.starts_with("[::1]") && !options.insecure) {
        return base::fail(Errc::kInvalid,
                          "other machines can reach " + address +
                              ", and the router has no TLS; use 127.0.0.1, or --insecure if only "
                              "trusted clients can connect");
    }
    return address;
}

}  // namespace

Task<Result<void>> route_until_stopped(world::World& world, node::RegionProxy& proxy) {
    CO_TRY(co_await proxy.start());
    while (!world.stopping()) {
        co_await world.stop_signal().wait();
    }
    co_await proxy.stop();
    co_return Result<void>();
}

Exit run_router(const Router& options, const Output& output) {
    std::vector<node::ProxiedNode> nodes;
    for (const std::string& text : options.nodes) {
        const auto node = parse_routed_node(text);
        if (!node) {
            return complain(output, Exit::kBadUsage, node.error().detail);
        }
        nodes.push_back(*node);
    }
    const auto address = address_of_router(options);
    if (!address) {
        return complain(output, Exit::kBadUsage, "--listen: " + address.error().detail);
    }
    const auto process = os::Node::make({.node = {1}, .stop_on_signals = true});
    if (!process) {
        return complain(output, Exit::kRefused, process.error().detail);
    }
    Result<void> outcome;
    (*process)->start([&](world::World& world) -> Task<void> {
        node::RegionProxy proxy(
            world,
            {.endpoint = *address, .connections_max = options.connections, .silence_max = 2min},
            nodes, options.networks);
        world::Scope watching(world.scheduler());
        watching.spawn("watch", proxy.watch());
        outcome = co_await route_until_stopped(world, proxy);
    });
    (*process)->join();
    return outcome ? Exit::kFine : complain(output, Exit::kRefused, outcome.error().detail);
}

}  // namespace distkv::cli
