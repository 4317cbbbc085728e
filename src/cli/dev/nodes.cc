#include "cli/dev/nodes.h"

#include <filesystem>
#include <iterator>

#include "admin/api/cluster.h"
#include "admin/api/keyspaces.h"
#include "cli/admin/verbs.h"
#include "cli/server/router.h"
#include "directory/contents.h"
#include "world/scope.h"

namespace distkv::cli {

DevNodes::DevNodes(const DevPlan& plan, base::LogDial& dial, os::StopGroup& together, Routes routes)
    : plan_(plan),
      dial_(dial),
      together_(together),
      routes_(std::move(routes)),
      faults_(plan, {.kill = [this](std::string_view region) { kill(region); },
                     .revive = [this](std::string_view region) { return revive(region); }}),
      nodes_(plan.nodes.size()) {}

Result<void> DevNodes::start() {
    const auto start_all = [this]() -> Result<void> {
        for (std::size_t i = 0; i < nodes_.size(); ++i) {
            TRY(start_node(i));
        }
        return {};
    };
    return in_turn(start_all).get();
}

Result<void> DevNodes::join() {
    const auto join_all = [this] {
        Result<void> outcome;
        for (const auto& node : nodes_) {
            if (const auto ended = node ? node->join() : Result<void>(); !ended) {
                outcome = ended;
            }
        }
        return outcome;
    };
    return in_turn(join_all).get();
}

std::future<Result<void>> DevNodes::in_turn(Change change) {
    std::packaged_task<Result<void>()> work(std::move(change));
    auto outcome = work.get_future();
    changes_.push(std::move(work));
    return outcome;
}

Task<Result<void>> DevNodes::take(World& world, Fault wanted, std::string asked_in) {
    return await_turn(world, [this, wanted, asked_in]() -> Result<void> {
        TRY(faults_.take(wanted, asked_in));
        if (wanted.fault == "heal" && wanted.regions.empty()) {
            for (const std::string& region : plan_.regions) {
                TRY(revive(region));  // It may have a node that has crashed.
            }
        }
        return {};
    });
}

Task<Result<void>> DevNodes::crash(World& world, std::size_t number) {
    return await_turn(world, [this, number] {
        if (const auto dying = std::move(nodes_.at(number))) {
            dying->kill();
        }
        return Result<void>();
    });
}

Task<Result<void>> DevNodes::await_turn(World& world, Change change) {
    auto outcome = in_turn(std::move(change));
    // This polls instead of being woken, because the node that waits may be dead by the time the
    // other thread has finished.
    while (outcome.wait_for(0s) != std::future_status::ready) {
        co_await world.sleep_for(2ms);
    }
    co_return outcome.get();
}

Result<void> DevNodes::start_node(std::size_t number) {
    if (together_.is_stopped()) {
        return {};
    }
    const node::Settings& settings = plan_.nodes[number];
    const auto routes = [this, &settings](World& world) {
        auto all = fault_routes(plan_.is_planet() ? &faults_ : nullptr,
                                [this, &settings, &world](const Fault& wanted) {
                                    return take(world, wanted, settings.region);
                                });
        if (plan_.is_planet()) {
            std::ranges::move(routes_(world), std::back_inserter(all));
        }
        return all;
    };
    std::error_code ignored;  // The node says why it has no directory.
    std::filesystem::create_directories(settings.data, ignored);
    nodes_[number] = TRY(ServerNode::start(
        {.settings = settings,
         .log_dial = dial_,
         .together = &together_,
         .read_again = {},
         .memtable_bytes = std::size_t{8} << 20,
         .shutdown_grace = 1s,
         .distance_share = std::min(plan_.wan, 1.0),
         .extra_delay = faults_.ways_from(plan_, settings),
         .wall_ahead = faults_.clock_of(settings),
         .more_routes = routes,
         .companion = std::bind_front(&DevFaults::strike_disk, &faults_, std::cref(settings)),
         .shares_its_clock = true}));
    return {};
}

void DevNodes::kill(std::string_view region) {
    // All die at once; their ports and files close at the end of this function.
    std::vector<std::unique_ptr<ServerNode>> dying;
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
        if (plan_.nodes[i].region == region && nodes_[i]) {
            nodes_[i]->kill();
            dying.push_back(std::move(nodes_[i]));
        }
    }
}

Result<void> DevNodes::revive(std::string_view region) {
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
        if (plan_.nodes[i].region != region || nodes_[i]) {
            continue;
        }
        if (const auto started = start_node(i); !started) {
            kill(region);
            return fail(Errc::kRetry,
                        std::string(region) + " stays dead: " + started.error().detail);
        }
    }
    for (const auto& node : nodes_) {
        if (node) {
            node->wait_until_listening(5s);
        }
    }
    return {};
}

Result<void> DevProxy::start() {
    node_ = TRY(
        os::Node::make({.node = {1}, .together = &together_, .log_level = base::LogLevel::kOff}));
    node_->start([this](World& world) { return run(world); });
    return {};
}

Result<void> DevProxy::join() {
    if (node_ != nullptr) {
        node_->join();
    }
    return outcome_;
}

Task<void> DevProxy::run(World& world) {
    std::vector<gateway::ProxiedNode> nodes;
    for (const node::Settings& node : plan_.nodes) {
        nodes.push_back({.region = node.region,
                         .at = coordinates_of(plan_, node.region),
                         .endpoint = node.advertise_http});
    }
    gateway::RegionProxy proxy(world, {.endpoint = plan_.listen_http, .shutdown_grace = 1s}, nodes,
                               plan_.nodes.front().client_networks,
                               [this] { return is_ready_.load(); });
    outcome_ = co_await route_until_stopped(world, proxy);
    if (!outcome_) {
        together_.stop();
    }
}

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

// Checks that the default keyspace is as safe as its settings allow. A planet that starts again
// keeps what its users have changed, so it may rightly be async, paused, or in fewer regions.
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
    const time::Budget budget = world.budget(kReadyWithin);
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

// Checks that the settings of the planet's own keyspaces are in force everywhere. Other keyspaces
// do not count: one that a user has left broken must not keep the planet from starting.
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
