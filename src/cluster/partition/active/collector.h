// Frees the space of dead cells in active keyspaces, once all regions have seen them.
//
// The leader walks over a snapshot of each partition in which a write may have left dead cells, and
// drops what it finds by entries that do not travel. A header goes one walk later than the cells
// that it hides. The same walk restores what an expiry has hidden by mistake
// (commands/active/renewals.h).
//
// Once a partition is primary again, its home removes the rest, by writes that all branches take.
#pragma once

#include "partition/upkeep/upkeep.h"

namespace distkv::partition {

class Collector : OnReplicas {
public:
    Collector(LocalReplicas& replicas, Proposer& proposer, Upkeep& upkeep)
        : OnReplicas(replicas), proposer_(proposer), upkeep_(upkeep) {}

    // Runs until it is cancelled.
    Task<void> run();
    // Likewise. Moves the rights of the escrow counters that writes and walks have come upon.
    Task<void> tend_counters();

private:
    struct Walk;
    Task<Result<void>> collect(GroupId id);
    Task<Result<void>> drop_found(GroupId id, Walk& walk);
    Task<Result<void>> remove_strays(GroupId id);
    Task<void> tend_some(GroupId id);

    Proposer& proposer_;
    Upkeep& upkeep_;
    std::set<GroupId> tending_;
};

}  // namespace distkv::partition
