#include "cli/dev/ready.h"

#include "admin/api/cluster.h"
#include "admin/api/keyspaces.h"
#include "admin/api/pending.h"
#include "cli/admin/verbs.h"
#include "directory/contents.h"
#include "world/scope.h"

namespace distkv::cli {

namespace {

// Nine nodes on two busy cores have needed half a minute.
constexpr Duration kReadyWithin = 3min;
constexpr Duration kAskIfReadyEvery = 50ms;

Result<void> expect_that(bool holds, std::string otherwise) {
    return holds ? Result<void>() : fail(Errc::kRetry, std::move(otherwise));
}

// Returns the entry of the default keyspace, if there is one.
template <class Entry>
std::optional<Entry> of_default(const std::vector<Entry>& all, std::string Entry::* name) {
    const auto found = std::ranges::find(all, directory::kDefaultKeyspace, name);
    return found == all.end() ? std::nullopt : std::optional(*found);
}

// A planet that starts again is as its users left it: async perhaps, paused, or in fewer regions.
Task<Result<void>> check_planet(const AdminClient& client, const DevPlan& wanted) {
    using enum admin::SafetyState;
    const auto cluster = CO_TRY(co_await client.ask(admin::kClusterStatus));
    CO_TRY(
        expect_that(cluster.nodes.size() >= wanted.nodes.size() &&
                        std::ranges::count(cluster.nodes, "joining", &admin::NodeInfo::state) == 0,
                    "not all nodes have joined"));
    const auto list = CO_TRY(co_await client.ask(admin::kListKeyspaces, {.rpo = false}));
    const auto keyspace = of_default(list.keyspaces, &admin::KeyspaceInfo::name);
    CO_TRY(
        expect_that(keyspace && keyspace->safety &&
                        (!keyspace->spreads || keyspace->regions.size() >= wanted.regions.size()),
                    "the keyspace default is not in all regions"));
    const admin::SafetyState state = keyspace->safety->state;
    CO_TRY(expect_that(state == kProtected || state == kAsync || state == kOneRegion ||
                           (state == kDegraded && !keyspace->paused.empty()),
                       "the keyspace default is " + shown(state)));
    const auto plan = CO_TRY(co_await client.ask(admin::kPlanFailover, {shown(keyspace->home)}));
    CO_TRY(expect_that(plan.voters_settled, "the metadata group is choosing its voters"));
    const auto failover = of_default(plan.keyspaces, &admin::KeyspaceFailover::keyspace);
    // With two regions, the metadata group cannot survive the loss of each.
    const bool can_move = failover && failover->way == admin::FailoverWay::kPlanned &&
                          (plan.directory.keeps_majority || wanted.regions.size() == 2);
    co_return expect_that(can_move || state != kProtected, "no region could take over");
}

Task<Result<void>> check_node(const AdminClient& client, const AdminClient& shared,
                              const DevPlan& plan) {
    const auto health =
        CO_TRY(co_await client.send({.endpoint = client.at(), .target = "/health"}));
    CO_TRY(expect_that(health.status == 200, health.problem()));
    CO_TRY(co_await shared.ask(admin::kListKeyspaces, {.rpo = false}));
    if (plan.is_planet()) {
        CO_TRY(co_await check_planet(client, plan));
    }
    co_return Result<void>();
}

// Repeats `attempt` until it succeeds or the planet's time to start is over. On a slow machine a
// request may time out and still take effect, so `attempt` must be idempotent.
Task<Result<void>> until_done(World& world, std::function<Task<Result<void>>()> attempt) {
    const time::Budget budget = time::Budget::starting(world.mono_now(), kReadyWithin);
    Result<void> outcome = co_await attempt();
    while (!outcome && !budget.spent(world.mono_now())) {
        co_await world.sleep_for(kAskIfReadyEvery);
        outcome = co_await attempt();
    }
    co_return outcome;
}

// Each node has its own copy of the directory, so each is asked.
Task<Result<void>> await_nodes(World& world, const DevPlan& plan) {
    Result<void> outcome;
    const AdminClient shared(world, plan.http);
    const auto await_one = [&](const node::Settings& node) -> Task<void> {
        const AdminClient client(world, node.advertise_http);
        const Result<void> checked =
            co_await until_done(world, [&] { return check_node(client, shared, plan); });
        if (!checked) {
            outcome = fail(Errc::kRetry, node.region + " is not ready: " + checked.error().detail);
        }
    };
    world::Scope asking(world.scheduler());
    for (const node::Settings& node : plan.nodes) {
        asking.spawn("await_node", await_one(node));
    }
    co_await asking.join();
    co_return outcome;
}

// Only the planet's own keyspaces count. One that a user has left broken must not keep it down.
Task<Result<void>> check_in_force(const AdminClient& client) {
    const auto list = CO_TRY(co_await client.ask(admin::kListKeyspaces, {.rpo = false}));
    for (const admin::KeyspaceInfo& each : list.keyspaces) {
        if ((each.name == directory::kDefaultKeyspace || each.name == kDevActiveKeyspace) &&
            each.state != "dropping") {
            const auto missing = CO_TRY(co_await client.ask(admin::kListPending, {each.name}));
            if (!missing.pending.empty()) {
                co_return fail(Errc::kRetry, missing.pending.front().what);
            }
        }
    }
    co_return Result<void>();
}

Task<Result<void>> keep_an_hour(const AdminClient& client) {
    for (const std::string setting : {"journal", "history"}) {
        admin::ChangeSetting request{std::string(directory::kDefaultKeyspace), setting};
        request.values.values = {{setting, wire::Json("1h")}};
        CO_TRY(co_await client.ask(admin::kChangeSetting, request));
    }
    co_return Result<void>();
}

Task<Result<void>> ensure_active_keyspace(const AdminClient& client) {
    admin::CreateKeyspace request{.name = kDevActiveKeyspace};
    request.settings.values = {{"mode", wire::Json("active")},
                               {"partitions", wire::Json(std::uint64_t{2})}};
    const auto list = CO_TRY(co_await client.ask(admin::kListKeyspaces, {.rpo = false}));
    if (std::ranges::count(list.keyspaces, request.name, &admin::KeyspaceInfo::name) == 0) {
        CO_TRY(co_await client.ask(admin::kCreateKeyspace, request));
    }
    co_return Result<void>();
}

Task<Result<void>> set_up_keyspaces(World& world, const DevPlan& plan) {
    const AdminClient client(world, plan.nodes.front().advertise_http);
    CO_TRY(co_await until_done(world, [&] { return keep_an_hour(client); }));
    if (plan.is_planet()) {
        CO_TRY(co_await await_nodes(world, plan));
        CO_TRY(co_await until_done(world, [&] { return ensure_active_keyspace(client); }));
    }
    co_return co_await await_nodes(world, plan);
}

}  // namespace

Result<void> wait_until_ready(const DevPlan& plan, os::StopGroup& together, bool is_new) {
    const auto client = TRY(os::Node::make(
        {.node = {1}, .grace = 0s, .together = &together, .log_level = base::LogLevel::kOff}));
    Result<void> outcome = fail(Errc::kRetry, "it was stopped");
    client->start([&](World& world) -> Task<void> {
        outcome = co_await await_nodes(world, plan);
        if (outcome && is_new) {
            outcome = co_await set_up_keyspaces(world, plan);
        }
        if (outcome && plan.is_planet()) {
            const AdminClient first(world, plan.nodes.front().advertise_http);
            outcome = co_await until_done(world, [&] { return check_in_force(first); });
        }
    });
    client->join();
    return outcome;
}

}  // namespace distkv::cli
