// One HTTP port in front of nodes of several regions. It lasts as long as its process, and answers
// as long as any of the nodes lives. X-Region, or else the client's address, says where a client
// is, and the nearest reachable node serves it. The node's answer is passed on unchanged.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "geo/geography.h"
#include "node/settings/client_networks.h"
#include "service/server.h"

namespace distkv::node {

struct ProxiedNode {
    std::string region;
    geo::Coordinates at;   // The place of the region.
    std::string endpoint;  // For HTTP.
};

class RegionProxy {
public:
    // A client whose place is unknown gets the first node that lives. While `is_ready` says
    // no, /health answers 503, whatever the nodes would say.
    RegionProxy(
        world::World& world, service::Server::Options options, std::vector<ProxiedNode> nodes,
        ClientNetworks networks, std::function<bool()> is_ready = [] { return true; });

    // See service::Server.
    world::Task<base::Result<void>> start() { return server_.start(); }
    world::Task<void> stop() { return server_.stop(); }

private:
    std::vector<ProxiedNode> nodes_;
    ClientNetworks networks_;
    std::function<bool()> is_ready_;
    service::HttpCounters counters_;
    service::Server server_;
};

}  // namespace distkv::node
