// Which of a group's replicas are right, when their sums differ. Pure.
#pragma once

#include "directory/contents.h"
#include "partition/upkeep/sum.h"
#include "raft/membership.h"

namespace distkv::control {

using Sums = std::map<raft::ReplicaId, partition::Sum>;

struct ChecksumVerdict {
    partition::Sum right;
    bool all_agree = false;
    // The sound replicas that agree are more than half of all voters. The group can commit without
    // the others, so those may be given up. Later sums cannot change this.
    bool is_decided = false;
};

// `sums` must not be empty.
[[nodiscard]] ChecksumVerdict verdict_of(const Sums& sums, std::size_t voters);

// Counts the present or the wanted voters, whichever are more: a majority must hold for both.
[[nodiscard]] std::size_t voters_of(const directory::Branch& branch);

// Returns the replicas that are wrong and can be given up. A damaged replica still votes, so it
// stays if the voters that have answered would be no majority without it.
//
// Without a verdict, a replica that miscounts its keys is damaged all the same. One such voter may
// go if a sound one is among `may_lead`, because only a sound leader can fill its successor.
[[nodiscard]] std::set<raft::ReplicaId> dispensable_of(directory::Branch branch, const Sums& sums,
                                                       const std::set<raft::ReplicaId>& may_lead);

// Whether some sums differ, and it is decided which are wrong.
[[nodiscard]] bool is_settled(const Sums& sums, std::size_t voters);

}  // namespace distkv::control
