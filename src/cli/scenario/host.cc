#include "cli/scenario/host.h"

#include "cli/arguments.h"
#include "cli/scenario/file.h"
#include "cli/scenario/real_stage.h"

namespace distkv::cli {

namespace {

constexpr std::size_t kRunLinesMax = 500;

std::vector<play::Server> servers_of(const DevPlan& plan) {
    std::vector<play::Server> all;
    for (const node::Settings& node : plan.nodes) {
        all.push_back({node.region, node.advertise_resp, node.advertise_http, {all.size() + 1}});
    }
    return all;
}

}  // namespace

class ScenarioHost::DevStage final : public RealStage {
public:
    DevStage(ScenarioHost& host, World& world, DevNodes& nodes)
        : RealStage(world, servers_of(host.plan_), std::bind_front(&ScenarioHost::add, &host)),
          nodes_(nodes) {}

    Task<Result<void>> cause(play::Fault fault) override {
        if (fault.kind == play::Fault::Kind::kCrash) {
            return nodes_.crash(world(), fault.server);
        }
        return nodes_.take(
            world(),
            {admin::plain_text(admin::to_json(fault.kind)), fault.regions, exact_text(fault.by)},
            "");
    }

private:
    DevNodes& nodes_;
};

Result<void> ScenarioHost::start(DevNodes& nodes, os::StopGroup& together) {
    node_ = TRY(os::Node::make(
        {.node = {1}, .grace = 0s, .together = &together, .log_level = base::LogLevel::kOff}));
    node_->start([this, &nodes](World& world) -> Task<void> {
        DevStage stage(*this, world, nodes);
        co_await play_each(stage);
    });
    return {};
}

void ScenarioHost::join() {
    if (node_ != nullptr) {
        node_->join();
    }
}

Task<void> ScenarioHost::play_each(DevStage& stage) {
    for (;; co_await stage.world().sleep_for(kLookAtRunEvery)) {
        if (const auto scenario = running()) {
            const ScenarioRun::State state =
                co_await stage.perform(*scenario, [this] { return must_stop_.load(); });
            const std::scoped_lock lock(lock_);
            run_->state = state;
        }
    }
}

Result<void> ScenarioHost::begin(const StartScenario& wanted, admin::Call& call) {
    play::Scenario scenario = TRY(scenario_for(wanted, {true, plan_.regions}));
    const std::scoped_lock lock(lock_);
    if (run_ && run_->state == ScenarioRun::State::kRunning) {
        return call.fail(http::Problem::kConflict,
                         run_->name + " is running; wait for it, or use `distkv scenario stop`");
    }
    scenario_ = std::move(scenario);
    run_ = ScenarioRun{.name = wanted.name, .number = run_ ? run_->number + 1 : 1};
    must_stop_ = false;
    return {};
}

// Waits until the run has ended and the planet is healed, or until the next run has begun.
Task<void> ScenarioHost::stop(World& world) {
    {
        const std::scoped_lock lock(lock_);
        must_stop_ = true;
    }
    while (must_stop_ && running()) {
        co_await world.sleep_for(kLookAtRunEvery);
    }
}

void ScenarioHost::add(play::ScenarioLine line) {
    const std::scoped_lock lock(lock_);
    if (run_->lines.size() == kRunLinesMax) {
        run_->lines.erase(run_->lines.begin());
        ++run_->dropped;
    }
    run_->lines.push_back(std::move(line));
}

std::optional<play::Scenario> ScenarioHost::running() const {
    const std::scoped_lock lock(lock_);
    return run_ && run_->state == ScenarioRun::State::kRunning ? std::optional(scenario_)
                                                               : std::nullopt;
}

ScenarioList ScenarioHost::list() const {
    ScenarioList all = list_scenarios();
    const std::scoped_lock lock(lock_);
    all.run = run_;
    return all;
}

std::vector<http::HttpRoute> ScenarioHost::routes(World& world) {
    using Answer = Task<Result<ScenarioList>>;
    const auto get = [](ScenarioHost* host, admin::NoFields, admin::Call&) -> Answer {
        co_return host->list();
    };
    const auto post = [](ScenarioHost* host, const StartScenario& wanted,
                         admin::Call& call) -> Answer {
        CO_TRY(host->begin(wanted, call));
        co_return host->list();
    };
    const auto remove = [&world](ScenarioHost* host, admin::NoFields, admin::Call&) -> Answer {
        co_await host->stop(world);
        co_return host->list();
    };
    return {admin::route(kListScenarios, this, get), admin::route(kStartScenario, this, post),
            admin::route(kStopScenario, this, remove)};
}

}  // namespace distkv::cli
