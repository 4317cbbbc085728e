#include "node/clients/renames.h"

#include "resp/session.h"

namespace distkv::node {

namespace {

// A connection may have subscribed to a keyspace, or cache its keys, and have selected another.
void close_connections_to(resp::RespService& service, KeyspaceId id) {
    for (const auto& [number, session] : service.sessions().by_id) {
        resp::Connection& client = session->client();
        if (client.selected.contains(id) || (client.keyspace && client.keyspace->id == id)) {
            client.permit = commands::Permit({}, {});  // It may run until it next waits.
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
            // After a crash the node would serve the old name, until it has caught up.
            if (running.world.is_first_reactor()) {
                running.host.flush_soon(directory::kDirectoryGroup);
            }
        }
    }
}

}  // namespace distkv::node
