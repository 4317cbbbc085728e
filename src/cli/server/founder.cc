#include "cli/server/founder.h"

namespace distkv::cli {

namespace {

constexpr const char* kClaimedFile = "claimed";
constexpr Duration kCallEvery = 500ms;  // As probes do, and os::NetworkOptions::backoff_max.
constexpr Duration kListensFor = 2 * kCallEvery;
constexpr Duration kUnclaimedAfter = 10s;
constexpr Duration kHeedCallsEvery = 50ms;
constexpr Duration kCallsRemovedFor = 24h;

// Returns whether a call comes within that time.
Task<bool> is_called(World& world, ForeignCall& call, Duration within) {
    const MonoTime due = world.mono_now() + within;
    for (call.reset(); !call && world.mono_now() < due;) {
        co_await world.sleep_for(kHeedCallsEvery);
    }
    co_return call.has_value();
}

std::string claim_text(const wire::Hello& hello, const node::Settings& settings) {
    const std::string old = to_string(hello.to.node);
    return fmt::format(
        "node {} of cluster {} calls {} and expects its node {} there, which is not in {}. If the "
        "disk of that node is only missing, mount it. If it is lost, run `distkv cluster remove {} "
        "--dead` at another node, name that node in cluster.join, and start with an empty data "
        "directory. A separate cluster needs another listen.peer",
        hello.from.node, hello.cluster, settings.listen_peer, old, settings.data, old);
}

}  // namespace

Task<Result<void>> check_unclaimed(World& world, ForeignCall& call,
                                   const node::Settings& settings) {
    if (co_await is_called(world, call, kListensFor)) {
        co_return fail(Errc::kInvalid,
                       "this node does not found a second cluster: " + claim_text(*call, settings));
    }
    co_return Result<void>();
}

Task<bool> is_ever_claimed(node::Running& running, ForeignCall& call) {
    const directory::State& state = running.directory.state();
    while (running.world.node() == kFounder &&
           state.cluster().next_node.value <= kFounder.value + 1) {
        // Only a fresh copy of the directory proves that the cluster still has one node. An older
        // copy may lack those that have joined.
        if (call && call->to.node == kFounder && running.directory.is_fresh()) {
            if (const auto noted = co_await running.world.disk().replace(kClaimedFile, "");
                !noted) {
                running.world.log().warn("claim_not_noted", {{"why", noted.error()}});
            }
            co_return true;
        }
        co_await running.world.sleep_for(kHeedCallsEvery);
    }
    co_return false;
}

Task<bool> was_claimed(World& world) {
    co_return (co_await world.disk().read_all(kClaimedFile, 1)).has_value();
}

Task<Result<void>> wait_until_unclaimed(World& world, ForeignCall& call,
                                        const node::Settings& settings) {
    for (bool told = false; co_await is_called(world, call, kUnclaimedAfter); told = true) {
        if (!told) {
            world.log().error("second_cluster_not_served", {{"why", claim_text(*call, settings)}});
        }
    }
    co_return co_await world.disk().remove(kClaimedFile);
}

Task<void> call_removed_founder(node::Running& running) {
    World& world = running.world;
    const directory::State& state = running.directory.state();
    const auto is_member = [&state] {
        return state.find(kFounder) != nullptr && !state.find(kFounder)->is_removed();
    };
    while (!running.directory.is_fresh() || !state.exists()) {
        co_await world.sleep_for(kCallEvery);
    }
    std::string address;
    for (; is_member(); co_await world.sleep_for(kCallEvery)) {
        address = state.find(kFounder)->info.endpoints.peer;
    }
    const auto has_address = [&address](const auto& at) {
        return !at.second.is_removed() && at.second.info.endpoints.peer == address;
    };
    const MonoTime until = world.mono_now() + kCallsRemovedFor;
    while (!address.empty() && !running.probes.is_up(kFounder) && world.mono_now() < until &&
           std::ranges::none_of(state.contents().members, has_address)) {
        static_cast<void>(co_await running.directory.probe(kFounder, {}));
        co_await world.sleep_for(kCallEvery);
    }
}

}  // namespace distkv::cli
