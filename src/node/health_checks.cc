#include "node/health_checks.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "commands/words.h"
#include "http/problem.h"
#include "node/availability.h"
#include "wire/json.h"
#include "world/endpoint.h"

namespace distkv::node {

using base::Errc;
using base::Result;
using http::HttpReply;
using http::HttpTurn;
using wire::Json;
using world::Task;
using namespace std::chrono_literals;

namespace {

constexpr std::size_t kUidSegment = 2;  // /v1/bdbs/{uid}/availability
constexpr auto kReportsKeptFor = 250ms;
// A healthy region seems to lag until it has heard from a new home, and one 503 drives its clients
// away. node-redis waits 3 s for an answer.
constexpr auto kCatchesUpWithin = 2s;
constexpr auto kToleratedDefault = 5000ms;  // As in node-redis.
constexpr const char* kNoClusterYet = "this node does not know its cluster yet";

// The lag that the query tolerates; nullopt if it does not ask about lag.
Result<std::optional<std::chrono::milliseconds>> tolerated_in(const wire::HttpTarget& target) {
    auto tolerated = kToleratedDefault;
    for (const auto& [name, value] : target.query) {
        const auto number = commands::integer_in(value);
        if (name == "availability_lag_tolerance_ms" && number && *number >= 0) {
            tolerated = std::chrono::milliseconds(*number);
        } else if (name != "extend_check" || value != "lag") {
            return base::fail(
                Errc::kInvalid,
                "the query is not understood; ?extend_check=lag&availability_lag_tolerance_ms=5000 "
                "would be right");
        }
    }
    return target.query.empty() ? std::nullopt : std::optional(tolerated);
}

}  // namespace

std::string disk_trouble(const control::Probes& probes) {
    if (probes.reports(probes.here(), control::Condition::kDiskHangs)) {
        return "the disk of this node hangs; it serves again when the disk finishes its writes";
    }
    return probes.reports(probes.here(), control::Condition::kDiskLow)
               ? "the disk of this node has too little room for writes; make room, and they go on"
               : "";
}

HttpReply HealthChecks::list() const {
    const directory::Member* const self = copy_.state().find(world_.node());
    if (self == nullptr) {
        return http::http_problem(http::Problem::kNotReady, kNoClusterYet);
    }
    Json::Array endpoints;
    for (const auto& [node, member] : copy_.state().contents().members) {
        const auto at = world::parse_endpoint(member.info.endpoints.resp);
        if (at && member.region == self->region && !member.is_removed()) {
            endpoints.emplace_back(Json::Object{{"dns_name", at->host},
                                                {"addr", Json::Array(1, Json(at->host))},
                                                {"port", std::uint64_t{at->port}}});
        }
    }
    Json::Array keyspaces;
    for (const auto& [id, keyspace] : copy_.state().contents().keyspaces) {
        if (keyspace.state == directory::KeyspaceState::kActive) {
            keyspaces.emplace_back(
                Json::Object{{"uid", id.value}, {"name", keyspace.name}, {"endpoints", endpoints}});
        }
    }
    return http::http_json(Json(std::move(keyspaces)).line() + "\n");
}

Task<void> HealthChecks::ask_nodes() {
    reports_ = co_await watch_.ask_all(time::Budget::starting(world_.mono_now(), time::kPatience));
    reported_ = world_.mono_now();
}

Task<Result<void>> HealthChecks::check(const wire::HttpTarget& target) {
    const auto tolerated = CO_TRY(tolerated_in(target));
    if (tolerated && (reports_.empty() || world_.mono_now() - reported_ >= kReportsKeptFor)) {
        if (asking_.size() == 0) {
            asking_.spawn("ask_nodes", ask_nodes());
        }
        co_await asking_.join();
    }
    const directory::State& directory = copy_.state();
    const directory::Member* const self = directory.find(world_.node());
    if (self == nullptr) {
        co_return base::fail(Errc::kRetry, kNoClusterYet);
    }
    const std::int64_t uid = commands::integer_in(target.segments.at(kUidSegment)).value_or(0);
    const KeyspaceInRegion asked{.keyspace = {static_cast<std::uint64_t>(uid)},
                                 .region = self->region};
    const directory::Keyspace* const keyspace = directory.find(asked.keyspace);
    if (keyspace == nullptr || keyspace->state != directory::KeyspaceState::kActive) {
        co_return base::fail(Errc::kNotFound, "no keyspace has this uid; GET /v1/bdbs lists them");
    }
    const auto is_stuck = [&](base::GroupId branch) {
        return !probes_.can_write(*directory.find(branch));
    };
    const std::vector<base::GroupId> here = directory.branches_in(asked.keyspace, asked.region);
    if (probes_.reports(world_.node(), control::Condition::kDiskHangs)) {
        co_return base::fail(Errc::kRetry, disk_trouble(probes_));
    }
    if (std::ranges::any_of(here.empty() ? directory.branches_in(asked.keyspace) : here,
                            is_stuck)) {
        co_return base::fail(Errc::kRetry, "most disks of a partition are full, hang or are lost");
    }
    const raft::Membership group = probes_.directory_group();
    CO_TRY(check_majorities(directory, group, asked,
                            [this](base::NodeId node) { return probes_.is_up(node); }));
    CO_TRY(check_steering(directory, group, asked.keyspace, [this](base::NodeId node) {
        return probes_.is_up(node) && !probes_.reports(node, control::Condition::kDiskFull);
    }));
    co_return tolerated ? check_lag(directory, group, asked, reports_, *tolerated) : Result<void>();
}

std::vector<http::HttpRoute> HealthChecks::routes() {
    const auto tell_availability = [this](const HttpTurn& turn) -> Task<HttpReply> {
        const time::MonoTime due = world_.mono_now() + kCatchesUpWithin;
        auto available = co_await check(turn.target);
        while (!available && available.error().code == Errc::kRedirect && world_.mono_now() < due) {
            co_await world_.sleep_for(kReportsKeptFor);
            available = co_await check(turn.target);
        }
        co_return available ? http::http_json("{\"available\":true}\n")
                            : http::http_problem(available.error(), false);
    };
    return {{.method = "GET",
             .path = "/v1/bdbs",
             .what = "Lists keyspaces as Redis Enterprise lists databases, for Redis clients.",
             .answer = [this](const HttpTurn&) -> Task<HttpReply> { co_return list(); }},
            {.method = "GET",
             .path = "/v1/bdbs/{uid}/availability",
             .what = "Says whether clients should use this node's region, or why not (503).",
             .answer = tell_availability,
             .query = {{"extend_check", "lag"}, {"availability_lag_tolerance_ms", "5000"}}}};
}

}  // namespace distkv::node
