#include "node/assembly/together.h"

#include "node/assembly/folders.h"

namespace distkv::node {

namespace {

constexpr Duration kLookAtReactorsEvery = 2ms;
constexpr Duration kLastRoundsWithin = 1s;  // The disk may hang.

// Returns whether the directory has no replicas on the surplus reactors. It must also have heard
// the new number since this start, because only then does it stop placing replicas there.
bool has_left_surplus(const Running& running, std::size_t wanted) {
    const directory::State& state = running.directory.state();
    const NodeId node = running.world.node();
    const directory::Member* const member = state.find(node);
    const auto is_on_surplus = [&](const auto& at) {
        return at.second.node == node && at.second.reactor.value >= wanted;
    };
    return member != nullptr && member->info.reactors == wanted && running.directory.is_fresh() &&
           member->said >= running.clock.floor() &&
           std::ranges::none_of(state.branches_on(node), [&](GroupId group) {
               return std::ranges::any_of(state.find(group)->replicas, is_on_surplus);
           });
}

// Returns false if the node stops meanwhile.
Task<Result<bool>> await_folders(World& world, directory::Incarnation owner) {
    world::Tally checked = world.shared_tally("folders checked");
    if (world.is_first_reactor() && world.reactor_count() > 1) {
        CO_TRY(co_await open_folders(world, owner));
        checked.add(1);
    }
    while (!world.is_first_reactor() && checked.value() == 0) {
        if (world.stopping()) {
            co_return false;
        }
        co_await world.sleep_for(kLookAtReactorsEvery);
    }
    co_return true;
}

}  // namespace

Task<bool> Together::await_start() {
    ready_.add(1);
    while (world_.is_first_reactor() ? ready_.value() < world_.reactor_count() : !ports_) {
        if (world_.stopping()) {
            co_return false;
        }
        co_await world_.sleep_for(kLookAtReactorsEvery);
    }
    co_return true;
}

void Together::start_others(Ports ports) {
    running_.directory.copy().share();
    others_.tell_all([ports](Together& there) { there.ports_ = ports; });
}

Task<void> Together::await_last_client(MonoTime due) {
    without_clients_.add(1);
    while (without_clients_.value() < world_.reactor_count() && world_.mono_now() < due) {
        co_await world_.sleep_for(kLookAtReactorsEvery);
    }
}

Task<Result<void>> run_together(World& world, directory::Incarnation owner,
                                Task<Result<void>> reactor) {
    const Result<bool> may_open = co_await await_folders(world, owner);
    Result<void> outcome = may_open ? Result<void>() : std::unexpected(may_open.error());
    world::Scope rounds(world.scheduler());
    if (may_open.value_or(false)) {
        if (world.is_first_reactor() && world.reactor_count() > 1) {
            rounds.spawn("rounds", count_rounds(world));
        }
        outcome = co_await std::move(reactor);
    }
    stop_other_reactors(world);
    const MonoTime due = world.mono_now() + kLastRoundsWithin;
    while (world.stopping() && rounds.size() > 0 && world.mono_now() < due) {
        co_await world.sleep_for(kLookAtReactorsEvery);
    }
    co_return outcome;
}

void stop_other_reactors(World& world) {
    for (base::ReactorId to; to.value < world.reactor_count(); ++to.value) {
        if (to != world.reactor()) {
            world.reactors().answer(to, [](World& there) { there.ask_to_stop(); });
        }
    }
}

Task<void> retire_reactors(Running& running, std::size_t wanted) {
    World& world = running.world;
    world.log().warn("surplus_reactors", {{"wanted", wanted},
                                          {"running", world.reactor_count()},
                                          {"why", "their replicas must move to other nodes"}});
    const auto may_go_on = [wanted](Running& there) {
        return there.world.reactor().value < wanted || there.host.log().groups().empty();
    };
    for (;; co_await world.sleep_for(1s)) {
        if (!has_left_surplus(running, wanted)) {
            continue;
        }
        const std::vector<bool> agreed = co_await running.reactors.ask_all(may_go_on);
        const bool all_agree = agreed == std::vector(world.reactor_count(), true);
        if (all_agree && co_await give_up_folders(world, wanted)) {
            world.log().info("surplus_reactors_are_empty", {});
            co_return;
        }
    }
}

}  // namespace distkv::node
