// The partitions that have a replica on this node. Each part has a header that says what it does.
//
// Their errors: kRedirect: this is not the leader, and the detail says who is; kRetry: nothing
// has happened; kUnknown: it may have happened, or may still; kInvalid: it never will.
#pragma once

#include "partition/active/collector.h"
#include "partition/active/merger.h"
#include "partition/txn/participant.h"
#include "partition/upkeep/upkeep.h"

namespace distkv::partition {

struct Partitions {
    Partitions(World& world, multiraft::Host& host, Store& store, clock::DurableClock& clock,
               PartitionOptions options)
        : replicas(world, host, store, clock, std::move(options)) {}
    Partitions(const Partitions&) = delete;
    Partitions& operator=(const Partitions&) = delete;

    // Each part uses only those above it.
    LocalReplicas replicas;
    StandbyGate standbys{replicas};
    Follower follower{replicas, standbys};
    Recency recency{replicas, standbys};
    Reads reads{replicas, standbys, follower, recency};
    Proposer proposer{replicas};
    Writes writes{replicas, standbys, proposer};
    Participant participant{replicas, standbys, reads, proposer, writes};
    Upkeep upkeep{replicas, follower, reads, writes};
    Merger merger{replicas, recency, proposer, writes, upkeep};
    Collector collector{replicas, proposer, upkeep};
};

}  // namespace distkv::partition
