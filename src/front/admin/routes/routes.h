// The HTTP routes for operators. Any node answers them for the whole cluster.
#pragma once

#include "admin/api/operation.h"
#include "admin/status/region_watch.h"
#include "admin/tls_facts.h"
#include "http/route.h"
#include "orphans/parts.h"
#include "service/service.h"

namespace distkv::admin {

// The parts of a node that the routes use. They must outlive the routes.
struct Parts {
    World& world;
    clock::DurableClock& clock;
    control::DirectoryClient& directory;
    const control::Probes& probes;
    control::Failovers& failovers;
    coordinator::Coordinator& coordinator;
    service::Service& service;
    RegionWatch& watch;
    orphans::Parts orphans;
    TlsFacts tls = {};
    // Says why this node turns clients away; empty if it does not.
    std::function<std::string()> why_closed;
    // Names a stored library that this node cannot load.
    std::function<std::optional<std::string>()> parked_library = [] { return std::nullopt; };

    [[nodiscard]] const directory::State& state() const { return directory.state(); }
};

std::vector<http::HttpRoute> routes(const Parts& parts);

// Catches up with the directory, and fails unless the caller has kept its rights there: this node
// may have been cut off. Returns the budget that is left for a change of the directory.
Task<Result<time::Budget>> confirm_caller(control::DirectoryClient& directory,
                                          service::Service& service, Call& call);

}  // namespace distkv::admin
