#include "cli/dev/ready.h"

#include <algorithm>
#include <string>
#include <utility>

#include "cli/admin/asker.h"
#include "cli/json_members.h"
#include "directory/contents.h"
#include "world/scope.h"

namespace distkv::cli {

using base::Result;
using wire::Json;
using world::Task;
using namespace std::chrono_literals;

namespace {

// Nine nodes on two busy cores have needed half a minute.
constexpr time::Duration kReadyWithin = 3min;
constexpr time::Duration kAskIfReadyEvery = 50ms;

Result<void> expect_that(bool holds, std::string otherwise) {
    return holds ? Result<void>() : base::fail(base::Errc::kRetry, std::move(otherwise));
}

Json of_default(const Json& answer, std::string_view name_is_in) {
    for (const Json& each : items_of(answer, "keyspaces")) {
        if (text_of(each, name_is_in) == directory::kDefaultKeyspace) {
            return each;
        }
    }
    return {};
}

// A planet that starts again is as its users left it: async perhaps, paused, or in fewer regions.
Task<Result<void>> check_planet(const Asker& asker, std::size_t nodes) {
    const Json::Array members = items_of(CO_TRY(co_await asker.status()), "nodes");
    const auto has_joined = [](const Json& node) { return text_of(node, "state") != "joining"; };
    CO_TRY(expect_that(members.size() >= nodes && std::ranges::all_of(members, has_joined),
                       "not all nodes have joined"));
    const Json keyspace =
        of_default(CO_TRY(co_await asker.ask("GET", "/v1/keyspaces?rpo=false")), "name");
    CO_TRY(expect_that(
        !is_yes(keyspace, "spreads") || items_of(keyspace, "regions").size() >= kDevRegions.size(),
        "the keyspace default is not in all regions"));
    const std::string state = text_of(keyspace, "protection");
    CO_TRY(expect_that(state == "protected" || state == "async" || state == "one region" ||
                           (state == "degraded" && !items_of(keyspace, "paused").empty()),
                       "the keyspace default is " + state));
    const Json lag = of_default(CO_TRY(co_await asker.ask("GET", "/v1/lag")), "keyspace");
    for (const Json& region : items_of(lag, "regions")) {
        const std::string its = text_of(region, "state");
        CO_TRY(expect_that(
            its == "paused" || (its == "following" && !text_of(region, "age_ms").empty()),
            text_of(region, "region") + " does not follow the home"));
    }
    const std::string path = "/v1/regions/" + text_of(keyspace, "home") + "/failover";
    const Json plan = CO_TRY(co_await asker.ask("GET", path));
    CO_TRY(expect_that(is_yes(plan, "voters_settled"), "the directory is choosing its voters"));
    const bool can_move = text_of(of_default(plan, "keyspace"), "way") == "planned" &&
                          is_yes(*plan.find("directory"), "keeps_majority");
    co_return expect_that(can_move || state != "protected", "no region could take over");
}

Task<Result<void>> check_node(const Asker& asker, const Asker& shared, const DevPlan& plan) {
    static_cast<void>(CO_TRY(co_await asker.ask("GET", "/health")));
    static_cast<void>(CO_TRY(co_await shared.ask("GET", "/v1/keyspaces?rpo=false")));
    if (plan.is_planet()) {
        CO_TRY(co_await check_planet(asker, plan.nodes.size()));
    }
    co_return Result<void>();
}

// Each node has its own copy of the directory, so each is asked.
Task<Result<void>> await_nodes(world::World& world, const DevPlan& plan) {
    const time::Budget budget = time::Budget::starting(world.mono_now(), kReadyWithin);
    Result<void> outcome;
    const Asker shared(world, plan.http);
    const auto await_one = [&](const node::Settings& node) -> Task<void> {
        const Asker asker(world, node.advertise_http);
        Result<void> checked = co_await check_node(asker, shared, plan);
        while (!checked && !budget.spent(world.mono_now())) {
            co_await world.sleep_for(kAskIfReadyEvery);
            checked = co_await check_node(asker, shared, plan);
        }
        if (!checked) {
            outcome = base::fail(base::Errc::kRetry,
                                 node.region + " is not ready: " + checked.error().detail);
        }
    };
    world::Scope asking(world.scheduler());
    for (const node::Settings& node : plan.nodes) {
        asking.spawn("await_node", await_one(node));
    }
    co_await asking.join();
    co_return outcome;
}

}  // namespace

Result<void> wait_until_ready(const DevPlan& plan, os::Together& together) {
    const auto asker = TRY(os::Node::make(
        {.node = {1}, .grace = 0s, .together = &together, .log_level = base::LogLevel::kOff}));
    Result<void> outcome = base::fail(base::Errc::kRetry, "it was stopped");
    asker->start(
        [&](world::World& world) -> Task<void> { outcome = co_await await_nodes(world, plan); });
    asker->join();
    return outcome;
}

}  // namespace distkv::cli
