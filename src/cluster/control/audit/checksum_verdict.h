// Which of a group's replicas are right, when their sums differ. Pure.
#pragma once

#include <cstddef>
#include <map>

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

// A replica that miscounts its keys is damaged even if no majority says so. Returns one such voter
// that can be given up, because the others are a majority and a sound one is among them. Returns
// kNobody if there is none. Only voters may be in `sums`.
[[nodiscard]] raft::ReplicaId dispensable_of(const Sums& sums, std::size_t voters);

// Whether some sums differ, and it is decided which are wrong.
[[nodiscard]] bool is_settled(const Sums& sums, std::size_t voters);

}  // namespace distkv::control
