// The parts of a node that list and resolve orphans.
#pragma once

#include "control/directory_client.h"
#include "control/probes/probes.h"
#include "coordinator/coordinator.h"

namespace distkv::orphans {

struct Parts {
    World& world;
    peer::Calls& calls;
    multiraft::Host& host;
    partition::Store& store;
    partition::Partitions& partitions;
    clock::DurableClock& clock;
    control::DirectoryClient& directory;
    control::Probes& probes;
    coordinator::Coordinator& coordinator;
    // Plans a keyspace of one partition with that name, regions and replication.
    std::function<Result<directory::CreateKeyspace>(const directory::Keyspace&)> plan;

    // The timeout of one request. It is shorter than the wait before a failover with loss, which
    // could bring back an orphan while its repair is under way.
    static constexpr Duration kTimeout = std::chrono::seconds(5);
    [[nodiscard]] time::Budget budget() const {
        return time::Budget::starting(world.mono_now(), kTimeout);
    }
};

}  // namespace distkv::orphans
