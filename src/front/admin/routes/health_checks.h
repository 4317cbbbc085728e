// Answers the health checks by which Redis clients choose a region (api/regions.h).
#pragma once

#include "admin/api/regions.h"
#include "admin/status/region_watch.h"
#include "world/scope.h"

namespace distkv::admin {

// Says why this node cannot write; empty if its disk is in order.
std::string disk_trouble(const control::Probes& probes);

// Says so if this node's region refuses an active keyspace because it has lost data; else empty.
std::string outdated_region(const directory::State& state, const control::Probes& probes);

class HealthChecks {
public:
    // The arguments must outlive it, and it must outlive its routes.
    HealthChecks(World& world, const control::DirectoryCopy& copy, const control::Probes& probes,
                 RegionWatch& watch)
        : world_(world), copy_(copy), probes_(probes), watch_(watch), asking_(world.scheduler()) {}

    std::vector<http::HttpRoute> routes();

private:
    Task<Result<std::vector<Bdb>>> list(Call& call) const;
    Task<Result<Availability>> await_available(const AvailabilityRequest& request);
    Task<Result<void>> check(const AvailabilityRequest& request);
    Task<void> ask_nodes();

    World& world_;
    const control::DirectoryCopy& copy_;
    const control::Probes& probes_;
    RegionWatch& watch_;

    // Every client checks every region, so the checks share one round of questions to the nodes.
    RegionReports reports_;
    MonoTime reported_;
    world::Scope asking_;
};

}  // namespace distkv::admin
