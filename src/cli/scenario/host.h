// Plays scenarios on the planet of `distkv dev`, one at a time. They run on a thread of their own,
// because any node may die in them. Every node starts, stops and shows them, from its own thread.
#pragma once

#include <atomic>
#include <mutex>

#include "cli/dev/nodes.h"
#include "cli/scenario/api.h"
#include "os/node.h"
#include "play/scenarios.h"

namespace distkv::cli {

class ScenarioHost {
public:
    explicit ScenarioHost(const DevPlan& plan) : plan_(plan) {}  // The plan must outlive it.

    // The host must outlive the nodes that have these.
    std::vector<http::HttpRoute> routes(World& world);

    // A run that was requested earlier begins now. The arguments must live until join() returns.
    Result<void> start(DevNodes& nodes, os::StopGroup& together);
    // Returns when the process has been asked to stop.
    void join();

private:
    class DevStage;

    Task<void> play_each(DevStage& stage);

    // Any thread may call these.
    Result<void> begin(const StartScenario& wanted, admin::Call& call);
    Task<void> stop(World& world);
    void add(play::ScenarioLine line);
    [[nodiscard]] ScenarioList list() const;
    [[nodiscard]] std::optional<play::Scenario> running() const;

    const DevPlan& plan_;
    mutable std::mutex lock_;
    std::optional<ScenarioRun> run_;       // Guarded by the lock.
    play::Scenario scenario_;              // That of the run; guarded too.
    std::atomic<bool> must_stop_ = false;  // Changed under the lock.
    std::unique_ptr<os::Node> node_;       // Declared last, so it ends before the members it uses.
};

}  // namespace distkv::cli
