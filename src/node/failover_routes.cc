#include "node/failover_routes.h"

#include <algorithm>
#include <utility>

#include "directory/region_names.h"
#include "http/problem.h"
#include "node/failover_plan.h"

namespace distkv::node {

using base::Errc;
using base::Result;
using http::HttpReply;
using http::HttpTurn;
using world::Task;

namespace {

constexpr const char* kFailoverPath = "/v1/regions/{region}/failover";

struct RegionPlan {
    directory::RegionId region;
    std::vector<KeyspacePlan> keyspaces;
};

std::string obstacle_of(const Safety& safety, const control::Probes& probes, base::GroupId group) {
    const directory::Branch& branch = *safety.state.find(group);
    const std::string& region = safety.state.cluster().regions.at(branch.region).name;
    if (safety.can_write(group)) {
        return safety.is_silent(group)          ? region + " is silent"
               : safety.state.is_paused(branch) ? region + " is paused"
                                                : "";
    }
    for (const auto& [id, replica] : branch.replicas) {
        const std::string disk = "the disk of node " + to_string(replica.node) + " in " + region;
        if (probes.reports(replica.node, control::Condition::kDiskHangs)) {
            return disk + " hangs";
        }
        if (probes.reports(replica.node, control::Condition::kDiskLow)) {
            return disk + " has too little room";
        }
    }
    return region + " has lost its replicas";
}

std::string obstacle_in(const FailoverRouteParts& parts, directory::KeyspaceId keyspace,
                        directory::RegionId region) {
    const Safety safety = parts.watch.safety();
    for (const base::GroupId group : safety.state.branches_in(keyspace, region)) {
        if (std::string why = obstacle_of(safety, parts.probes, group); !why.empty()) {
            return why;
        }
    }
    return "";
}

Result<RegionPlan> plan_for(const FailoverRouteParts& parts, const HttpTurn& turn,
                            const control::Survivors& survivors) {
    const Safety safety = parts.watch.safety();
    const auto region = TRY(directory::find_region(safety.state, turn.target.segments.at(2)));
    RegionPlan plan{region, plan_failover(safety, region, survivors)};
    if (const auto name = turn.target.find("keyspace")) {
        const directory::KeyspaceId only = TRY(find_keyspace(safety.state, *name));
        std::erase_if(plan.keyspaces, [only](const auto& each) { return each.keyspace != only; });
    }
    for (KeyspacePlan& each : plan.keyspaces) {
        for (const directory::RegionId other : safety.state.find(each.keyspace)->regions) {
            if (each.way == FailoverWay::kImpossible && other != region) {
                const std::string why = obstacle_in(parts, each.keyspace, other);
                each.obstacle += (each.obstacle.empty() || why.empty() ? "" : ", and ") + why;
            }
        }
    }
    return plan;
}

Task<HttpReply> tell_plan(const FailoverRouteParts& parts, const HttpTurn& turn) {
    const control::Survivors survivors = co_await parts.failovers.ask_survivors();
    const RegionReports reports = co_await parts.watch.ask_for_rpo(turn.budget);
    const Safety safety = parts.watch.safety();
    const auto plan = plan_for(parts, turn, survivors);
    if (!plan) {
        co_return http::http_problem(plan.error(), false);
    }
    const wire::Json told =
        plan_json(safety, plan->region, plan->keyspaces, reports, parts.probes.directory_group());
    wire::Json::Object all = *told.members();
    all.emplace_back("voters_settled", parts.watch.are_voters_settled());
    co_return http::http_json(wire::Json(std::move(all)).line() + "\n");
}

// A region that is cut off, or has just returned, does not know of its own failover.
Task<HttpReply> tell_failovers(const FailoverRouteParts& parts) {
    constexpr time::Duration kCurrentWithin = std::chrono::seconds(1);
    const bool is_current = co_await parts.change.catch_up(kCurrentWithin);
    const wire::Json report = failovers_json(
        parts.change.state(), [&](directory::KeyspaceId keyspace, directory::RegionId region) {
            return obstacle_in(parts, keyspace, region);
        });
    const wire::Json::Object all{{"failovers", *report.find("failovers")}, {"current", is_current}};
    co_return http::http_json(wire::Json(all).line() + "\n");
}

// Loss needs consent: the region may have died since the operator saw a plan that lost nothing.
Result<void> check_may_run(const directory::State& state, const KeyspacePlan& plan, bool forced) {
    const std::string name = "'" + state.find(plan.keyspace)->name + "'";
    if (plan.way == FailoverWay::kUndecided) {
        return base::fail(Errc::kRetry, "the home of " + name +
                                            " does not answer this node, but it was heard lately; "
                                            "try again, or ask a node in another region");
    }
    if (plan.way == FailoverWay::kForced && !forced) {
        return base::fail(Errc::kInvalid, name +
                                              " may lose acknowledged writes; read the plan again, "
                                              "and accept that with ?forced=true");
    }
    return {};
}

Result<ClusterChange::Commands> decide_failover(const FailoverRouteParts& parts,
                                                const HttpTurn& turn,
                                                const control::Survivors& survivors) {
    const directory::State& state = parts.change.state();
    const RegionPlan plan = TRY(plan_for(parts, turn, survivors));
    for (const KeyspacePlan& each : plan.keyspaces) {
        TRY(check_may_run(state, each, turn.target.find("forced") == "true"));
    }
    ClusterChange::Commands commands;
    for (directory::FailOver& command : commands_for(state, plan.keyspaces)) {
        command.at = time::Hlc::at(parts.clock.stamping_wall());
        if (command.cause != directory::FailoverCause::kPlanned) {
            const auto silence =
                parts.failovers.silence_of(*state.find(command.homes.begin()->first));
            command.silent_ms = static_cast<std::uint64_t>(silence / std::chrono::milliseconds(1));
        }
        commands.emplace_back(std::move(command));
    }
    if (commands.empty() && !plan.keyspaces.empty()) {
        const std::string& why = plan.keyspaces.front().obstacle;
        return base::fail(
            Errc::kInvalid,
            "no other region can take over" +
                (why.empty() ? "; one must answer, have a whole copy, and not be paused"
                             : ": " + why));
    }
    return commands;
}

Task<HttpReply> begin_failover(const FailoverRouteParts& parts, const HttpTurn& turn) {
    const control::Survivors survivors = co_await parts.failovers.ask_survivors();
    co_return co_await parts.change.make(
        turn, [&](const HttpTurn&) { return decide_failover(parts, turn, survivors); });
}

}  // namespace

std::vector<http::HttpRoute> failover_routes(const FailoverRouteParts& parts) {
    return {{.method = "GET",
             .path = kFailoverPath,
             .what = "Tells what a failover of the region would lose, and how long it would take.",
             .answer = [parts](const HttpTurn& turn) { return tell_plan(parts, turn); },
             .query = {{"keyspace", "default"}}},
            {.method = "POST",
             .path = kFailoverPath,
             .what = "Begins to move all homes out of the region; ?forced=true accepts loss.",
             .answer = [parts](const HttpTurn& turn) { return begin_failover(parts, turn); },
             .query = {{"keyspace", "default"}, {"forced", "true"}}},
            {.method = "GET",
             .path = "/v1/failovers",
             .what = "Lists the latest failovers, oldest first.",
             .answer = [parts](const HttpTurn&) { return tell_failovers(parts); }}};
}

}  // namespace distkv::node
