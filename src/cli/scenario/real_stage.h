// What the two stages of real nodes have in common: that of `distkv dev`, and a real cluster.
#pragma once

#include "cli/scenario/api.h"
#include "play/scenarios.h"

namespace distkv::cli {

// How often a run is polled. It cannot wake those who wait for it: they are nodes on other threads,
// which may be dead by then. Nor can a script of faults wake the run.
inline constexpr Duration kLookAtRunEvery = std::chrono::milliseconds(50);

class RealStage : public play::Stage {
public:
    RealStage(World& world, std::vector<play::Server> servers,
              std::function<void(play::ScenarioLine)> show)
        : world_(world), servers_(std::move(servers)), show_(std::move(show)) {}

    World& world() override { return world_; }
    [[nodiscard]] const std::vector<play::Server>& servers() const override { return servers_; }
    [[nodiscard]] bool takes_real_time() const override { return true; }
    void show(play::ScenarioLine line) override;

    // Plays until the story ends or `must_stop` returns true, and cleans up in both cases.
    Task<ScenarioRun::State> perform(play::Scenario scenario, std::function<bool()> must_stop);

private:
    World& world_;
    std::vector<play::Server> servers_;
    std::function<void(play::ScenarioLine)> show_;
    MonoTime began_;
};

}  // namespace distkv::cli
