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

// ---- What the handlers of admin operations share

using Routes = std::vector<http::HttpRoute>;
Routes cluster_routes(const Parts& parts);
Routes keyspace_routes(const Parts& parts);
Routes region_routes(const Parts& parts);
Routes pending_routes(const Parts& parts);
Routes failover_routes(const Parts& parts);
Routes orphan_routes(const Parts& parts);
Routes conflict_routes(const Parts& parts);
Routes diagnostic_routes(const Parts& parts);
Routes backup_routes(const Parts& parts);

// Catches up with the directory, and then submits the commands that `decide` returns.
using Commands = std::vector<directory::Command>;
Task<Result<Changed>> submit(const Parts& parts, Call& call,
                             std::function<Result<Commands>()> decide);

// Returns the route of an operation that only submits commands.
template <class Request>
http::HttpRoute change_route(const Operation<Request, Changed>& operation, const Parts& parts,
                             Result<Commands> (*decide)(const Parts&, const Request&)) {
    return route(operation, parts, [decide](const Parts& its, const Request& request, Call& call) {
        return submit(its, call, [decide, &its, &request] { return decide(its, request); });
    });
}

// Fails if this node has no copy of the directory yet, or check_current() fails.
Result<void> check_ready(const Parts& parts, Call& call);
// Fails if a full disk keeps this node's copy of the directory out of date.
Result<void> check_current(const Parts& parts, Call& call);

// Returns sentences for the verdict that name parked views, sagas and libraries, if there are any.
Task<std::string> verdict_on_parked(const Parts& parts, Call& call);

std::optional<std::uint64_t> backup_age_s(const Parts& parts, KeyspaceId keyspace);

// Counts the partitions whose home is still moving to where it is wanted.
std::uint64_t moving_partitions(const directory::State& state, KeyspaceId id);

// Returns kNotFound, with a suggestion, if there is no such keyspace.
Result<KeyspaceId> find_keyspace(const directory::State& state, std::string_view name);

}  // namespace distkv::admin
