// One HTTP port in front of nodes of several regions. It lasts as long as its process, and answers
// as long as any of the nodes lives. X-Region, or else the client's address, says where a client
// is, and the nearest reachable node serves it. The request, with its Host and Authorization, and
// the node's answer are passed on unchanged. A write goes to a second node only if it is certain
// that the first has done nothing.
#pragma once

#include "gateway/client_networks.h"
#include "geo/geography.h"
#include "service/server.h"

namespace distkv::gateway {

struct ProxiedNode {
    std::string region;
    geo::Coordinates at;   // The place of the region.
    std::string endpoint;  // For HTTP.
    // If set, the node speaks TLS, and its certificate must name this host.
    std::string tls_host = {};
};

// What the proxy knows of a node.
struct WatchedNode : ProxiedNode {
    std::string address;  // Where requests go; empty if its name leads nowhere.
    bool is_ready = true;
};

class RegionProxy {
public:
    // A client whose place is unknown gets the first node that lives. While `is_ready` says
    // no, /health answers 503, whatever the nodes would say.
    RegionProxy(
        World& world, service::Server::Options options, const std::vector<ProxiedNode>& nodes,
        ClientNetworks networks, std::function<bool()> is_ready = [] { return true; });

    // See service::Server.
    Task<Result<void>> start() { return server_.start(); }
    Task<void> stop() { return server_.stop(); }

    // For nodes on other machines, which may hang, vanish or move. While this runs, nodes that are
    // not ready are asked last, and no request waits for a name to be resolved. It never returns.
    Task<void> watch();

private:
    World& world_;
    std::vector<WatchedNode> nodes_;
    ClientNetworks networks_;
    std::function<bool()> is_ready_;
    service::HttpCounters counters_;
    service::Server server_;
};

}  // namespace distkv::gateway
