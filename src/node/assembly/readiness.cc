#include "node/assembly/readiness.h"

#include "directory/branch.h"
#include "time/text.h"

namespace distkv::node {

namespace {

constexpr Duration kLookEvery = 100ms;

// Shorter waits are not logged; long ones are logged again now and then.
constexpr Duration kWorthTelling = 3s;
constexpr Duration kAnnounceAgainAfter = 30s;

// Returns text like ", and it cannot reach node 2 (10.0.0.2:7400)": operators check that first.
std::string unheard(const Running& running) {
    std::string names;
    std::string here;
    for (const control::Seat& seat : running.directory.addresses().seats()) {
        if (seat.node == running.world.node()) {
            here = "; peers expect this node at " + seat.endpoint;
        } else if (!running.probes.is_up(seat.node)) {
            names +=
                fmt::format("{}{} ({})", names.empty() ? ", and it cannot reach node " : ", node ",
                            seat.node, seat.endpoint);
        }
    }
    return names.empty() ? names : names + here;
}

}  // namespace

std::string waits_for(const Running& running) {
    const directory::State& directory = running.directory.state();
    const directory::Member* const member = directory.find(running.world.node());
    if (running.clock.asks()) {
        return "it has not checked its clock against enough peers yet";
    }
    if (member == nullptr) {
        return "this node does not know its cluster yet" + unheard(running);
    }
    const auto base = directory.keyspace_named(directory::kDefaultKeyspace);
    for (const auto& [group, branch] : directory.contents().branches) {
        // A keyspace that is being created concerns only the clients that write to it.
        const bool is_new = branch.reported_change == 0 && branch.keyspace != base;
        if (is_new || branch.is_twin() || !directory::holds_any(branch, running.world.node())) {
            continue;
        }
        const NodeId leader = running.probes.leader_of(group);
        if (leader == NodeId{}) {
            return fmt::format("partition {} has no known leader{}", group, unheard(running));
        }
        const partition::StoreMachine* const here = running.store.find(group);
        const bool has_begun =
            here != nullptr ? here->now().state.is_decided() : branch.reported_change > 0;
        if (leader == running.world.node() && !has_begun) {
            return "partition " + to_string(group) + " is still starting";
        }
    }
    return "";
}

std::string why_closed(const Running& running) {
    if (running.probes.is_removed()) {
        return "this node has been removed from its cluster; stop it";
    }
    const Duration left = running.service.pause().left();
    return left == 0s
               ? ""
               : fmt::format("this node pauses its Redis clients for {}, or until CLIENT UNPAUSE",
                             time::to_text(left));
}

std::string warning(const Running& running, const admin::TlsFacts& tls) {
    if (const std::string expiry = tls.warning(running.world.wall_now()); !expiry.empty()) {
        return "a " + expiry;
    }
    if (const auto error = running.probes.clocks().own_error()) {
        return fmt::format(
            "the clock of this node is off by {}: it uses the cluster's time, and other nodes lead "
            "where they can",
            time::to_text(*error));
    }
    std::set<GroupId> here = running.directory.state().branches_on(running.world.node());
    here.insert(directory::kDirectoryGroup);
    const auto leaderless = std::ranges::count_if(
        here, [&](GroupId group) { return running.probes.leader_of(group) == NodeId{}; });
    return leaderless == 0 ? ""
                           : fmt::format("{} of the {} Raft groups on this node have no leader{}",
                                         leaderless, here.size(), unheard(running));
}

Task<void> announce(World& world, std::function<std::string()> waits_for, directory::Endpoints at) {
    MonoTime tell_at = world.mono_now() + kWorthTelling;
    for (std::string why = waits_for(); !why.empty(); why = waits_for()) {
        const MonoTime now = world.mono_now();
        if (now >= tell_at) {
            world.log().warn("not_ready", {{"waits_for", why}});
            tell_at = now + kAnnounceAgainAfter;
        }
        co_await world.sleep_aligned(kLookEvery);
    }
    world.log().info("ready", {{"node", world.node()}, {"redis", at.resp}, {"http", at.http}});
}

}  // namespace distkv::node
