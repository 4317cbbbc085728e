// Upgrades the nodes from an old program, which knows a lower feature level, to the new one.
//
//   node 1       old ── new ── old ─────────────────── new
//   node 2, ...  old ──────────────── new, one by one
#include <algorithm>

#include "scenario/cluster_planet.h"

namespace distkv::scenario {

using base::NodeId;
using world::Task;
using namespace std::chrono_literals;

namespace {

constexpr time::Duration kUpgradePoll = 200ms;
constexpr time::Duration kAskAgain = 1s;
constexpr time::Duration kReplacing = 1s;  // Downtime while a program is replaced.
constexpr time::Duration kUpgradePatience = 5s;
constexpr std::uint64_t kHistoryMs = 7000;
constexpr model::KeyspaceId kKeyspace{1};

}  // namespace

std::uint64_t ClusterPlanet::feature_level_known(NodeId node) const {
    return run_.upgrades && !upgraded_.contains(node) ? model::kFeatureLevelKnown - 1
                                                      : model::kFeatureLevelKnown;
}

void ClusterPlanet::plan_upgrades() {
    sim::EventQueue& events = planet_->stage().events;
    const time::Duration turn = run_.length / 30;
    const time::Duration founded = 6 * turn;
    events.schedule_in(founded, [this, &events, turn] {
        if (enrolled_.size() >= 3) {  // The others keep the level low, so node 1 can roll back.
            change_program(NodeId{1}, true);
            events.schedule_in(turn, [this] { change_program(NodeId{1}, false); });
        }
    });
    for (std::uint64_t node = 2; node <= servers(); ++node) {
        events.schedule_in(founded + node * turn, [this, node] { upgrade({node}); });
    }
    events.schedule_in(founded + (servers() + 1) * turn,
                       [this] { change_program(NodeId{1}, true); });
}

// Waits while any node believes that node 1 still runs the new program. Otherwise the feature level
// would be raised.
void ClusterPlanet::upgrade(NodeId node) {
    const bool misunderstood =
        !upgraded_.contains(NodeId{1}) && std::ranges::any_of(up_, [](const auto& at) {
            const directory::Member* first = at.second->directory.state().find(NodeId{1});
            return first != nullptr && first->info.feature_level == model::kFeatureLevelKnown;
        });
    if (misunderstood) {
        planet_->stage().events.schedule_in(kAskAgain, [this, node] { upgrade(node); });
    } else {
        change_program(node, true);
    }
}

void ClusterPlanet::change_program(NodeId node, bool to_this) {
    if (to_this) {
        upgraded_.insert(node);
    } else {
        upgraded_.erase(node);
    }
    if (planet_->node(node).up()) {
        planet_->node(node).crash();
    }
    planet_->stage().events.schedule_in(kReplacing, [this, node] {
        if (!planet_->node(node).up()) {
            planet_->node(node).start();
        }
    });
}

// Keeps asking, from the start, for a setting that the old program cannot read.
Task<void> ClusterPlanet::keep_history(node::Running& running) {
    for (;;) {
        co_await running.world.sleep_for(kUpgradePoll);
        const directory::Keyspace* keyspace = running.directory.state().find(kKeyspace);
        if (keyspace != nullptr && keyspace->history_ms != kHistoryMs) {
            static_cast<void>(co_await running.directory.submit(
                directory::SetHistory{.keyspace = kKeyspace,
                                      .expected_version = keyspace->policy_version,
                                      .history_ms = kHistoryMs},
                time::Budget::starting(running.world.mono_now(), kUpgradePatience)));
        }
    }
}

void ClusterPlanet::judge_upgrade(const directory::State& state) {
    if (state.cluster().feature_level != model::kFeatureLevelKnown) {
        miss("the feature level is still " + std::to_string(state.cluster().feature_level));
    }
    if (run_.upgrades && state.find(kKeyspace)->history_ms != kHistoryMs) {
        miss("the keyspace has no history yet");
    }
}

}  // namespace distkv::scenario
