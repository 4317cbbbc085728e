// Plans a new keyspace, and where the first replicas of its partitions go.
#pragma once

#include "clock/durable_clock.h"
#include "control/probes/probes.h"
#include "coordinator/coordinator.h"
#include "directory/state.h"
#include "time/budget.h"
#include "world/world.h"

namespace distkv::admin {

struct NewKeyspace {
    std::string name;
    std::uint64_t partitions = 1;
    std::uint64_t replication = 3;
    std::vector<directory::RegionId> regions;  // Its home first. Empty: all, also future ones.
    directory::RegionId home = {};             // Only without `regions`. 0: the home of `default`.
    bool is_global = false;                    // It does not spread to future regions.
    bool is_async = false;                     // The caller will make it so.
};

// Refuses the names that the directory would accept, but that a user must not give.
Result<void> check_keyspace_name(std::string_view name);

// Waits until the region that would become the home answers, or the probes show that it is down.
// Call this before planned(): a keyspace that is created with a dead home has no copy that could
// take over.
Task<Result<void>> await_living_home(World& world, control::DirectoryClient& directory,
                                     const control::Probes& probes, time::Budget budget);

Result<directory::CreateKeyspace> planned(NewKeyspace wanted, clock::DurableClock& clock,
                                          const directory::State& directory,
                                          const control::Probes& probes);

// Waits until a new keyspace has its standbys, so that even its first writes would survive the loss
// of its home. Like semi-sync, it gives up after a few seconds, and at once if no other region is
// up.
Task<void> await_standbys(World& world, const directory::State& directory,
                          const control::Probes& probes, std::string name, time::Budget budget);

// Searches a keyspace for keys with a prefix that a new child is to take over (decision 52).
// Returns whether the keyspace has such a key. Hidden keys count, and so do those of committed
// transactions. If this node's directory already has the child, each partition refuses new keys
// with the prefix before it is searched, so the answer stays true.
Task<Result<bool>> has_key_with(World& world, coordinator::Coordinator& coordinator,
                                KeyspaceId keyspace, Bytes prefix);

}  // namespace distkv::admin
