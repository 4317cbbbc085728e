// The simulated operator drains a living node or removes a dead one. This file also damages disks.
#include <algorithm>
#include <utility>

#include "directory/branch.h"
#include "scenario/cluster_planet.h"

namespace distkv::scenario {

using base::NodeId;
using world::Task;
using namespace std::chrono_literals;

namespace {

constexpr time::Duration kOperatorPoll = 500ms;
constexpr time::Duration kOperatorPatience = 5s;

bool is_at_rest(const directory::State& state) {
    return std::ranges::all_of(state.contents().branches, [&state](const auto& at) {
        const directory::Keyspace& keyspace = *state.find(at.second.keyspace);
        return !directory::is_changing(at.second) &&
               directory::wanted_voters(at.second) == keyspace.replication_factor;
    });
}

// Returns whether the directory's group can survive the loss of a node.
bool is_directory_at_rest(const node::Running& running) {
    const multiraft::GroupView* const group = running.host.find(control::kDirectoryGroup);
    return group != nullptr && !group->core.membership().is_joint() &&
           group->core.membership().voters.size() >= 3;
}

}  // namespace

Task<void> ClusterPlanet::operate(node::Running& running) {
    if (leaver_ == NodeId{} || running.world.node() == leaver_) {
        co_return;
    }
    for (;;) {
        co_await running.world.sleep_for(kOperatorPoll);
        // Wait until all nodes have joined, so that no group loses its majority.
        if (enrolled_.size() == servers()) {
            co_await shrink(running);
        }
    }
}

Task<void> ClusterPlanet::shrink(node::Running& running) {
    const directory::State& state = running.directory.state();
    const directory::Member* member = state.find(leaver_);
    if (member == nullptr || member->is_removed()) {
        if (member != nullptr && run_.applications) {
            bury(leaver_);  // Switch it off, or its blocked clients wait for half a minute.
        }
        co_return;
    }
    const bool everybody_is_there = std::ranges::none_of(
        state.contents().members,
        [](const auto& at) { return at.second.state == directory::MemberState::kJoining; });
    const time::Budget budget = time::Budget::starting(running.world.mono_now(), kOperatorPatience);
    if (dead_.contains(leaver_)) {
        const auto removed = co_await running.directory.submit(
            directory::Remove{.node = leaver_, .forced = true}, budget);
        counts_.buried += removed && removed->changed ? 1 : 0;
    } else if (member->state == directory::MemberState::kDraining) {
        if (state.branches_on(leaver_).empty() && !member->directory_voter) {
            const auto removed = co_await running.directory.submit(
                directory::Remove{.node = leaver_, .forced = false}, budget);
            counts_.drained += removed && removed->changed ? 1 : 0;
        }
    } else if (everybody_is_there && is_at_rest(state) && is_directory_at_rest(running) &&
               !state.branches_on(NodeId{servers()}).empty()) {
        if (std::exchange(rots_, false)) {
            damage_log(spoiled_);  // By now other replicas have whatever this one loses.
        } else if (leaver_dies_) {
            bury(leaver_);
        } else {
            static_cast<void>(co_await running.directory.submit(directory::Drain{leaver_}, budget));
        }
    }
}

// Kills the node for good. If its machine restarts, it runs nothing.
void ClusterPlanet::bury(NodeId node) {
    if (dead_.insert(node).second) {
        planet_->stage().events.schedule_in({}, [this, node] { planet_->node(node).crash(); });
    }
}

// Flips bits in the node's log. Then it restarts the node, because only a start reads the log.
void ClusterPlanet::damage_log(NodeId node) {
    constexpr std::uint64_t kBitsMax = 8;
    planet_->stage().events.schedule_in({}, [this, node] {
        sim::Node& victim = planet_->node(node);
        for (std::uint64_t bits = 1 + rng_.below(kBitsMax); bits > 0; --bits) {
            counts_.bits_flipped += victim.disk().flip_bit("log") ? 1 : 0;
        }
        if (victim.up()) {
            victim.crash();
        }
    });
    planet_->stage().events.schedule_in(1s, [this, node] {
        if (!planet_->node(node).up()) {
            planet_->node(node).start();
        }
    });
}

// Plants a key in one replica, as a faulty disk or a bug would. The other replicas must notice it
// and replace that replica.
Task<void> ClusterPlanet::spoil(node::Running& running) {
    if (running.world.node() != spoiled_ || counts_.spoiled > 0) {
        co_return;
    }
    const std::int64_t begins = (run_.length * 2 / 5).count();
    const std::int64_t ends = (run_.length * 3 / 5).count();  // Leaves time to notice it.
    co_await running.world.sleep_for(time::Duration(std::max<std::int64_t>(0, begins - now())));
    while (counts_.spoiled == 0 && now() < ends) {
        co_await running.world.sleep_for(kOperatorPoll);
        // Three replicas survive the loss of one. The audit gives up a spoiled replica if the two
        // others agree, so neither of them may die just then. A dead one gives no sum.
        if (leaver_dies_ && !dead_.contains(leaver_)) {
            continue;
        }
        for (const auto& [group, machine] : running.store.machines()) {
            const partition::Record& record = machine->now();
            const directory::Branch* wanted = running.directory.state().find(group);
            if (!record.state.is_decided() || wanted == nullptr || wanted->replicas.size() != 3 ||
                directory::is_changing(*wanted)) {
                continue;
            }
            const model::KeyName name{record.state.space(), record.state.slots.from, "rot"};
            const crdt::Effect effect{
                .field = {},
                .cell = {.dot = {{1}, {{1}, 1}}, .kind = crdt::Kind::kValue, .value = "rot"}};
            storage::Batch batch;
            storage::add_to(batch,
                            {.name = name, .effects = {effect}, .summary = {}, .superseded = {}});
            if (running.store.engine().apply(batch)) {
                ++counts_.spoiled;
                break;
            }
        }
    }
}

}  // namespace distkv::scenario
