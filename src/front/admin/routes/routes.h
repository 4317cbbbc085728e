// The HTTP routes for operators. Any node answers them for the whole cluster.
#pragma once

#include <vector>

#include "admin/status/region_watch.h"
#include "admin/tls_facts.h"
#include "http/route.h"
#include "orphans/parts.h"
#include "service/service.h"

namespace distkv::admin {

// The parts of a node that the routes use. They must outlive the routes.
struct Parts {
    world::World& world;
    clock::DurableClock& clock;
    control::DirectoryClient& directory;
    const control::Probes& probes;
    control::Failovers& failovers;
    coordinator::Coordinator& coordinator;
    service::Service& service;
    RegionWatch& watch;
    orphans::Parts orphans;
    TlsFacts tls = {};

    [[nodiscard]] const directory::State& state() const { return directory.state(); }
};

std::vector<http::HttpRoute> routes(const Parts& parts);

}  // namespace distkv::admin
