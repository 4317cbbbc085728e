// Answers the operations of api/failover.h.

#include "admin/routes/routes.h"
#include "admin/status/failover_plan.h"
#include "directory/region_names.h"

namespace distkv::admin {

namespace {

struct RegionPlan {
    directory::RegionId region;
    std::vector<KeyspacePlan> keyspaces;
};

std::string obstacle_of(const Safety& safety, const control::Probes& probes, GroupId group) {
    const directory::Branch& branch = *safety.state.find(group);
    const std::string& region = safety.state.cluster().regions.at(branch.region).name;
    if (safety.can_write(group)) {
        return safety.is_silent(group)          ? region + " is silent"
               : safety.state.is_paused(branch) ? region + " is paused"
               : safety.runs_ahead(group) ? "the timestamps of " + region + " are ahead of the time"
               : is_draining(safety.state, branch.region)
                   ? "all nodes of " + region + " are draining"
                   : "";
    }
    for (const auto& [id, replica] : branch.replicas) {
        const std::string disk = fmt::format("the disk of node {} in {}", replica.node, region);
        if (probes.reports(replica.node, control::Condition::kDiskHangs)) {
            return disk + " hangs";
        }
        if (probes.reports(replica.node, control::Condition::kDiskLow)) {
            return disk + " is full";
        }
    }
    return region + " has lost its replicas";
}

std::string obstacle_in(const Parts& parts, KeyspaceId keyspace, directory::RegionId region) {
    const Safety safety = parts.watch.safety();
    for (const GroupId group : safety.state.branches_in(keyspace, region)) {
        if (std::string why = obstacle_of(safety, parts.probes, group); !why.empty()) {
            return why;
        }
    }
    return "";
}

Result<RegionPlan> plan_for(const Parts& parts, const RegionScope& scope,
                            const control::Survivors& survivors) {
    const Safety safety = parts.watch.safety();
    const auto region = TRY(directory::find_region(safety.state, scope.region));
    RegionPlan plan{region, plan_failover(safety, region, survivors)};
    if (scope.keyspace) {
        const KeyspaceId only = TRY(find_keyspace(safety.state, *scope.keyspace));
        std::erase_if(plan.keyspaces, [only](const auto& each) { return each.keyspace != only; });
    }
    for (KeyspacePlan& each : plan.keyspaces) {
        for (const directory::RegionId other : safety.state.find(each.keyspace)->regions) {
            if (each.way == FailoverWay::kImpossible
                    ? other != region
                    : each.way == FailoverWay::kForced && other == each.to) {
                const std::string why = obstacle_in(parts, each.keyspace, other);
                each.obstacle += (each.obstacle.empty() || why.empty() ? "" : ", and ") + why;
            }
        }
    }
    return plan;
}

Task<Result<FailoverPlan>> show_failover_plan(const Parts& parts, const RegionScope& scope,
                                              Call& call) {
    CO_TRY(check_current(parts, call));
    const control::Survivors survivors = co_await parts.failovers.ask_survivors();
    const RegionReports reports = co_await parts.watch.ask_for_rpo(call.turn.budget);
    const RegionPlan plan = CO_TRY(plan_for(parts, scope, survivors));
    FailoverPlan info = plan_info(parts.watch.safety(), plan.region, plan.keyspaces, reports,
                                  parts.probes.directory_group());
    info.voters_settled = parts.watch.are_voters_settled();
    co_return info;
}

// The answer says whether it is current, because a region that is cut off, or has just returned,
// does not know of its own failover.
Task<Result<FailoverList>> list_failovers(const Parts& parts, NoFields /*request*/,
                                          Call& /*call*/) {
    constexpr Duration kCurrentWithin = std::chrono::seconds(1);
    const Result<void> current =
        co_await parts.directory.catch_up(parts.world.budget(kCurrentWithin));
    co_return FailoverList{
        failover_infos(parts.state(), std::bind_front(obstacle_in, std::cref(parts))),
        current.has_value()};
}

// A failover that loses writes needs explicit consent, because the region may have died since the
// operator saw a plan that lost nothing.
Result<void> check_may_fail_over(const directory::State& state, const KeyspacePlan& plan,
                                 bool forced, Call& call) {
    const std::string name = "'" + state.find(plan.keyspace)->name + "'";
    if (plan.way == FailoverWay::kUndecided) {
        return fail(Errc::kRetry, "the home of " + name +
                                      " does not answer this node, but it was heard recently; "
                                      "try again, or ask a node in another region");
    }
    if (plan.way == FailoverWay::kForced && !forced) {
        return call.fail(http::Problem::kLowersProtection,
                         name + " may lose acknowledged writes" +
                             (plan.obstacle.empty() ? "" : ", and " + plan.obstacle) +
                             "; read the plan again, "
                             "and accept that with ?forced=true");
    }
    return {};
}

Result<Commands> decide_failover(const Parts& parts, const RunFailover& request,
                                 const control::Survivors& survivors, Call& call) {
    const directory::State& state = parts.state();
    const RegionPlan plan = TRY(plan_for(parts, {request.region, request.keyspace}, survivors));
    for (const KeyspacePlan& each : plan.keyspaces) {
        TRY(check_may_fail_over(state, each, request.forced, call));
    }
    Commands commands;
    for (directory::FailOver& command : commands_for(state, plan.keyspaces)) {
        command.at = Hlc::at(parts.clock.stamping_wall());
        if (command.cause != directory::FailoverCause::kPlanned) {
            const auto silence =
                parts.failovers.silence_of(*state.find(command.homes.begin()->first));
            command.silent_ms = static_cast<std::uint64_t>(silence / std::chrono::milliseconds(1));
        }
        commands.emplace_back(std::move(command));
    }
    if (commands.empty() && !plan.keyspaces.empty()) {
        const std::string& why = plan.keyspaces.front().obstacle;
        return fail(Errc::kInvalid,
                    "no other region can take over" +
                        (why.empty() ? "; one must answer, have a complete copy, and not be paused"
                                     : ": " + why));
    }
    return commands;
}

Task<Result<Changed>> run_failover(const Parts& parts, const RunFailover& request, Call& call) {
    const control::Survivors survivors = co_await parts.failovers.ask_survivors();
    co_return co_await submit(parts, call,
                              [&] { return decide_failover(parts, request, survivors, call); });
}

}  // namespace

Routes failover_routes(const Parts& parts) {
    return {route(kPlanFailover, parts, show_failover_plan),
            route(kRunFailover, parts, run_failover), route(kListFailovers, parts, list_failovers)};
}

}  // namespace distkv::admin
