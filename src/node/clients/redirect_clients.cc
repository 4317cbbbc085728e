#include "node/clients/redirect_clients.h"

#include "resp/session.h"
#include "world/deadline.h"

namespace distkv::node {

namespace {

// With the grace period, this stays below the ten seconds after which a container is killed.
constexpr auto kStopNotice = 2s;
constexpr auto kDrainNotice = 15s;  // Clients that are still here are then told again.
constexpr auto kSuccessorsEvery = 250ms;

bool is_drained(const Running& running) {
    const directory::Member* const self = running.directory.state().find(running.world.node());
    return self != nullptr &&
           (self->state == directory::MemberState::kDraining || self->is_removed());
}

// Returns the endpoints of nodes that live and are not leaving, all of one region.
std::vector<std::string> successors(const Running& running) {
    const directory::State& directory = running.directory.state();
    const directory::Member* const self = directory.find(running.world.node());
    if (self == nullptr) {
        return {};
    }
    std::map<directory::RegionId, std::vector<std::string>> by_region;
    std::map<Duration, directory::RegionId> by_distance;
    for (const auto& [node, member] : directory.contents().members) {
        if (&member != self && member.state == directory::MemberState::kServing &&
            !member.info.endpoints.resp.empty() && running.probes.is_up(node) &&
            !running.probes.conditions_of(node).has(control::Condition::kStopping)) {
            by_region[member.region].push_back(member.info.endpoints.resp);
            by_distance.emplace(running.host.measured_round_trip(world::control_address(node))
                                    .value_or(Duration::max()),
                                member.region);
        }
    }
    const bool goes_abroad =
        is_drained(running) && !by_region.empty() && !by_region.contains(self->region);
    return by_region[goes_abroad ? by_distance.begin()->second : self->region];
}

}  // namespace

Task<void> redirect_clients_when_drained(Running& running) {
    World& world = running.world;
    std::vector<std::string> announced;
    MonoTime again;
    while (!world.stopping()) {
        const auto now = is_drained(running) ? successors(running) : std::vector<std::string>();
        if (now != announced || (!now.empty() && world.mono_now() >= again)) {
            running.service.departure().announce(now, kDrainNotice);
            announced = now;
            again = world.mono_now() + kDrainNotice;
        }
        if (is_drained(running)) {
            co_await world.sleep_for(kSuccessorsEvery);
        } else {
            co_await running.directory.copy().changed();
        }
    }
}

Task<void> redirect_clients_before_stop(Running& running) {
    World& world = running.world;
    resp::Departure& departure = running.service.departure();
    departure.announce(successors(running), kStopNotice);
    const auto moved = co_await world::with_deadline(
        world.scheduler(), world.mono_now() + kStopNotice, departure.all_moved());
    if (!moved) {
        world.log().warn("clients_did_not_move", {});
    }
}

namespace {

// A connection may have subscribed to a keyspace, or cache its keys, and have selected another.
void close_connections_to(resp::RespService& service, KeyspaceId id) {
    for (const auto& [number, session] : service.sessions().by_id) {
        resp::Connection& client = session->client();
        if (client.selected.contains(id) || (client.keyspace && client.keyspace->id == id)) {
            // The connection may run on until it next waits, so it loses its rights at once.
            client.permit = commands::Permit({}, {});
            client.hang_up();
        }
    }
}

}  // namespace

Task<void> follow_renames(Running& running) {
    std::map<KeyspaceId, std::string> names;
    for (;; co_await running.directory.copy().changed()) {
        const directory::State& state = running.directory.state();
        std::erase_if(names, [&state](const auto& at) {
            return at.first < state.cluster().next_keyspace && state.find(at.first) == nullptr;
        });
        for (const auto& [id, keyspace] : state.contents().keyspaces) {
            // Connections follow the name of a view through its rebuilds.
            if (!keyspace.view.empty() ||
                names.try_emplace(id, keyspace.name).first->second == keyspace.name) {
                continue;
            }
            names[id] = keyspace.name;
            close_connections_to(running.service, id);
            // The rename is flushed, or after a crash the node would serve the old name until it
            // has caught up.
            if (running.world.is_first_reactor()) {
                running.host.flush_soon(directory::kDirectoryGroup);
            }
        }
    }
}

}  // namespace distkv::node
