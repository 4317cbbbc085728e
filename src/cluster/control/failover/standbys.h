// Which branches a home should wait for. Pure.
#pragma once

#include "directory/state.h"
#include "partition/regions/following.h"

namespace distkv::control {

// Sorts branches by how well they would serve as the standby of `home`: the region that the
// keyspace names comes first, then the nearest.
void sort_as_standbys(const directory::State& state, GroupId home, std::vector<GroupId>& branches);

struct Candidate {
    GroupId group;
    partition::Progress progress;
    bool is_wanted = false;  // As in directory::Standbys.
    bool is_confirmed = false;
    bool is_paused = false;  // Also if it cannot write, or is not yet wholly in its region.
};

// `followers` must be sorted by sort_as_standbys(). The result is ascending.
std::vector<GroupId> choose_standbys(directory::Acknowledge acknowledge,
                                     const std::vector<Candidate>& followers);

}  // namespace distkv::control
