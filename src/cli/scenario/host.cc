#include "cli/scenario/host.h"

#include "cli/arguments.h"
#include "cli/scenario/file.h"

namespace distkv::cli {

using namespace std::chrono_literals;

namespace {

// One thread cannot wake a node of another, which may be dead by then.
constexpr time::Duration kLookAtRunEvery = 50ms;
constexpr std::size_t kRunLinesMax = 500;

}  // namespace

class ScenarioHost::DevStage final : public play::Stage {
public:
    DevStage(ScenarioHost& host, world::World& world, const DevPlan& plan, DevNodes& nodes)
        : host_(host), world_(world), nodes_(nodes) {
        for (const node::Settings& node : plan.nodes) {
            servers_.push_back({node.region, node.advertise_resp, node.advertise_http});
        }
    }

    world::World& world() override { return world_; }
    [[nodiscard]] const std::vector<play::Server>& servers() const override { return servers_; }
    [[nodiscard]] bool takes_real_time() const override { return true; }
    void show(play::ScenarioLine line) override { host_.add(std::move(line)); }

    Task<Result<void>> cause(play::Fault fault) override {
        if (fault.kind == play::Fault::Kind::kCrash) {
            return nodes_.crash(world_, fault.server);
        }
        const std::string by = (fault.by < 0s ? "-" : "") + exact_text(std::chrono::abs(fault.by));
        return nodes_.take(world_,
                           {admin::plain_text(admin::to_json(fault.kind)), fault.regions, by}, "");
    }

private:
    ScenarioHost& host_;
    world::World& world_;
    DevNodes& nodes_;
    std::vector<play::Server> servers_;
};

Result<void> ScenarioHost::start(DevNodes& nodes, os::Together& together) {
    node_ = TRY(os::Node::make(
        {.node = {1}, .grace = 0s, .together = &together, .log_level = base::LogLevel::kOff}));
    node_->start([this, &nodes](world::World& world) -> Task<void> {
        DevStage stage(*this, world, plan_, nodes);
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
            const ScenarioRun::State state = co_await play_one(stage, *scenario);
            const std::scoped_lock lock(lock_);
            run_->state = state;
        }
    }
}

Task<ScenarioRun::State> ScenarioHost::play_one(DevStage& stage, play::Scenario scenario) {
    using enum ScenarioRun::State;
    world::World& world = stage.world();
    const time::MonoTime began = world.mono_now();
    ScenarioRun::State state = kStopped;
    const auto perform = [&]() -> Task<void> {
        state = co_await play::perform(stage, scenario) ? kPassed : kFailed;
    };
    {
        world::Scope playing(world.scheduler());
        playing.spawn("scenario", perform());
        while (playing.size() > 0 && !must_stop_) {
            co_await world.sleep_for(kLookAtRunEvery);
        }
    }
    if (const Result<void> healed = co_await play::clean_up(stage); !healed) {
        add({static_cast<std::uint64_t>((world.mono_now() - began) / 1ms),
             play::ScenarioLine::Kind::kFailed,
             "The planet is not healed: " + healed.error().detail});
        state = kFailed;
    }
    co_return state;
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
Task<void> ScenarioHost::stop(world::World& world) {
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

std::vector<http::HttpRoute> ScenarioHost::routes(world::World& world) {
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
