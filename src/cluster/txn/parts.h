// What the classes of this module work with.
#pragma once

#include "coordinator/coordinator.h"

namespace distkv::txn {

struct Parts {
    World& world;
    clock::DurableClock& clock;
    partition::Partitions& partitions;
    coordinator::Coordinator& coordinator;
};

// What this reactor has done as a driver.
struct Counts {
    std::uint64_t requests = 0;
    std::uint64_t large = 0;      // Attempts that ran in steps.
    std::uint64_t attempts = 0;   // One serves all requests of a batch.
    std::uint64_t commits = 0;    // Attempts that have succeeded, with or without changes.
    std::uint64_t conflicts = 0;  // Attempts that have lost their locks.
    std::uint64_t fetches = 0;    // Rounds of step 1.
    std::uint64_t resumed = 0;    // Decisions whose finish had to be taken up again.
    std::uint64_t abandoned = 0;  // Intents that were aborted because their driver was gone.
};

}  // namespace distkv::txn
