// The directory that survivors begin with when its majority is gone for good (decision 26).
#pragma once

#include "directory/state.h"

namespace distkv::directory {

// The lost majority may have issued ids, epochs and versions that reached the logs of partitions,
// but no surviving copy. Recovery skips this many of each.
inline constexpr std::uint64_t kRecoveryGap = 1'000'000;

// The slots that the logs of surviving replicas have, where they are fewer than in a directory.
using LoggedSlots = std::map<GroupId, model::SlotRange>;

// Finishes the splits that `logged` shows. Removes all other nodes, and makes one survivor the only
// voter; the planner adds more. Deposes each home that has lost its majority, if it has a branch
// that has not.
Result<Contents> recovered(Contents last, const std::set<NodeId>& survivors, ClusterId id, Hlc now,
                           const LoggedSlots& logged = {});

}  // namespace distkv::directory
