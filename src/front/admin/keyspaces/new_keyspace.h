// Plans a new keyspace, and where the first replicas of its partitions go.
#pragma once

#include "clock/durable_clock.h"
#include "control/probes/probes.h"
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

// Refuses the names that the directory would take, but that a user must not give.
Result<void> check_keyspace_name(std::string_view name);

// A keyspace whose first home is dead has no copy that could take over. So call this before
// planned() chooses a home. It waits until that region answers, or the probes show that it is dead.
Task<Result<void>> await_living_home(World& world, control::DirectoryClient& directory,
                                     const control::Probes& probes, time::Budget budget);

Result<directory::CreateKeyspace> planned(NewKeyspace wanted, clock::DurableClock& clock,
                                          const directory::State& directory,
                                          const control::Probes& probes);

// Waits until a new keyspace would survive the loss of its home, so that its first writes do. Gives
// up after a few seconds, as semi-sync does, and at once if no other region is up.
Task<void> await_standbys(World& world, const directory::State& directory,
                          const control::Probes& probes, std::string name, time::Budget budget);

}  // namespace distkv::admin
