#include "admin/routes/health_checks.h"

#include "admin/status/availability.h"
#include "commands/words.h"
#include "world/stream.h"

namespace distkv::admin {

namespace {

constexpr auto kReportsKeptFor = 250ms;
// After a failover, a healthy region seems to lag until it has heard from the new home, and a
// single 503 would drive its clients away. So the check waits this long for the region to catch up,
// which is less than the 3 s that node-redis waits for an answer.
constexpr auto kCatchesUpWithin = 2s;
constexpr std::uint64_t kToleratedMsDefault = 5000;  // As in node-redis.
constexpr const char* kNoClusterYet = "this node does not know its cluster yet";

// Returns nullopt if the request does not ask about lag.
Result<std::optional<std::chrono::milliseconds>> tolerated_by(const AvailabilityRequest& request) {
    if (request.extend_check.value_or("lag") != "lag") {
        return fail(Errc::kInvalid, "extend_check: must be lag");
    }
    const auto ms =
        std::min<std::uint64_t>(request.tolerance_ms.value_or(kToleratedMsDefault), INT64_MAX);
    return request.extend_check || request.tolerance_ms
               ? std::optional(std::chrono::milliseconds(ms))
               : std::nullopt;
}

}  // namespace

std::string disk_trouble(const control::Probes& probes) {
    if (probes.reports(probes.here(), control::Condition::kDiskHangs)) {
        return "the disk of this node hangs or has failed a write; it serves again when its writes "
               "succeed";
    }
    return probes.reports(probes.here(), control::Condition::kDiskLow)
               ? "this node has too little disk space for writes; they resume when space is freed"
               : "";
}

std::string outdated_region(const directory::State& state, const control::Probes& probes) {
    const directory::Member* const self = state.find(probes.here());
    for (const auto& [node, member] : state.contents().members) {
        if (self != nullptr && member.region == self->region &&
            probes.reports(node, control::Condition::kOutdated)) {
            return "this region has lost data of an active keyspace, and does not serve it; see "
                   "`distkv cluster status`";
        }
    }
    return "";
}

Task<Result<std::vector<Bdb>>> HealthChecks::list(Call& call) const {
    const directory::Member* const self = copy_.state().find(world_.node());
    if (self == nullptr) {
        co_return call.fail(http::Problem::kNotReady, kNoClusterYet);
    }
    std::vector<BdbEndpoint> endpoints;
    for (const auto& [node, member] : copy_.state().contents().members) {
        const auto at = world::parse_endpoint(member.info.endpoints.resp);
        if (at && member.region == self->region && !member.is_removed()) {
            endpoints.push_back({.dns_name = at->host, .addr = {at->host}, .port = at->port});
        }
    }
    std::vector<Bdb> keyspaces;
    for (const auto& [id, keyspace] : copy_.state().contents().keyspaces) {
        if (keyspace.state == directory::KeyspaceState::kLive) {
            keyspaces.push_back({.uid = id.value, .name = keyspace.name, .endpoints = endpoints});
        }
    }
    co_return keyspaces;
}

Task<void> HealthChecks::ask_nodes() {
    reports_ = co_await watch_.ask_all(world_.budget(time::kDefaultTimeout));
    reported_ = world_.mono_now();
}

Task<Result<void>> HealthChecks::check(const AvailabilityRequest& request) {
    const auto tolerated = CO_TRY(tolerated_by(request));
    if (tolerated && (reports_.empty() || world_.mono_now() - reported_ >= kReportsKeptFor)) {
        if (asking_.size() == 0) {
            asking_.spawn("ask_nodes", ask_nodes());
        }
        co_await asking_.join();
    }
    const directory::State& directory = copy_.state();
    const directory::Member* const self = directory.find(world_.node());
    if (self == nullptr) {
        co_return fail(Errc::kRetry, kNoClusterYet);
    }
    const std::int64_t uid = commands::integer_in(request.uid).value_or(0);
    const KeyspaceInRegion asked{.keyspace = {static_cast<std::uint64_t>(uid)},
                                 .region = self->region};
    const directory::Keyspace* const keyspace = directory.find(asked.keyspace);
    if (keyspace == nullptr || keyspace->state != directory::KeyspaceState::kLive) {
        co_return fail(Errc::kNotFound, "no keyspace has this uid; GET /v1/bdbs lists them");
    }
    CO_TRY(check_access(*keyspace));
    const auto is_stuck = [&](GroupId branch) {
        return !probes_.can_write(*directory.find(branch));
    };
    const std::vector<GroupId> here = directory.branches_in(asked.keyspace, asked.region);
    if (probes_.reports(world_.node(), control::Condition::kDiskHangs)) {
        co_return fail(Errc::kRetry, disk_trouble(probes_));
    }
    if (std::ranges::any_of(here.empty() ? directory.branches_in(asked.keyspace) : here,
                            is_stuck)) {
        co_return fail(Errc::kRetry, "most disks of a partition are full, hang or are lost");
    }
    if (std::string why = outdated_region(directory, probes_);
        !why.empty() && keyspace->rules().has_peers && !here.empty()) {
        co_return fail(Errc::kRetry, std::move(why));
    }
    const raft::Membership group = probes_.directory_group();
    CO_TRY(check_majorities(directory, group, asked,
                            [this](NodeId node) { return probes_.is_up(node); }));
    CO_TRY(check_steering(directory, group, asked.keyspace, [this](NodeId node) {
        return probes_.is_up(node) && !probes_.reports(node, control::Condition::kDiskFull);
    }));
    co_return tolerated ? check_lag(directory, group, asked, reports_, *tolerated) : Result<void>();
}

Task<Result<Availability>> HealthChecks::await_available(const AvailabilityRequest& request) {
    const MonoTime due = world_.mono_now() + kCatchesUpWithin;
    auto available = co_await check(request);
    while (!available && available.error().code == Errc::kRedirect && world_.mono_now() < due) {
        co_await world_.sleep_for(kReportsKeptFor);
        available = co_await check(request);
    }
    CO_TRY(std::move(available));
    co_return Availability{.available = true};
}

std::vector<http::HttpRoute> HealthChecks::routes() {
    return {route(kListBdbs, this,
                  [](HealthChecks* checks, NoFields, Call& call) { return checks->list(call); }),
            route(kCheckAvailability, this,
                  [](HealthChecks* checks, const AvailabilityRequest& request, Call&) {
                      return checks->await_available(request);
                  })};
}

}  // namespace distkv::admin
