#include "cli/dev/proxy.h"

#include "cli/server/router.h"

namespace distkv::cli {

Result<void> DevProxy::start() {
    node_ = TRY(
        os::Node::make({.node = {1}, .together = &together_, .log_level = base::LogLevel::kOff}));
    node_->start([this](World& world) { return run(world); });
    return {};
}

Result<void> DevProxy::join() {
    if (node_ != nullptr) {
        node_->join();
    }
    return outcome_;
}

Task<void> DevProxy::run(World& world) {
    std::vector<node::ProxiedNode> nodes;
    for (const node::Settings& node : plan_.nodes) {
        nodes.push_back({.region = node.region,
                         .at = coordinates_of(plan_, node.region),
                         .endpoint = node.advertise_http});
    }
    node::RegionProxy proxy(world, {.endpoint = plan_.listen_http, .shutdown_grace = 1s}, nodes,
                            plan_.nodes.front().client_networks,
                            [this] { return is_ready_.load(); });
    outcome_ = co_await route_until_stopped(world, proxy);
    if (!outcome_) {
        together_.stop();
    }
}

}  // namespace distkv::cli
