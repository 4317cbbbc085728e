// Whether a silent home is deposed, and which branch succeeds it. Pure.
#pragma once

#include "directory/state.h"
#include "partition/regions/following.h"

namespace distkv::control {

// A home counts as lost after this long without an answer.
inline constexpr Duration kFailoverSilence = std::chrono::seconds(2);

// What the leaders of branches have said.
//
//     byte    version, 1
//     varint  number of branches, then of each, ascending: varint group, epoch, reign; newest,
//             closed and firm stamp; silence, permitted and unheard in nanoseconds;
//             byte 1 if it was told the closed stamp, + 2 if it is verified
using Survivors = std::map<GroupId, partition::Survivor>;
Bytes encode(const Survivors& survivors);
Result<Survivors> decode_survivors(ByteView bytes);

// Whether a branch's disks take writes (Probes::can_write).
using CanWrite = std::function<bool(GroupId)>;
// The branches whose stamps would be ahead (Probes::runs_ahead). Only force makes one the home.
using BranchesAhead = std::set<GroupId>;

// A branch has writes up to `newest`, and knows of no later ones up to `closed`. Returns the stamp
// up to which it agrees with the home. If it has never joined that home, it may hold writes that an
// earlier failover gave up. They come back when it becomes the home, so feeds, views and backups
// must go back to where that failover kept all.
Hlc agrees_until(const directory::State& state, GroupId home, Hlc newest, Hlc closed);

// True if no branch hears the home any more, and one may take over by the keyspace's rule. A home
// that cannot write may be heard; it needs a successor that can.
bool may_depose(const directory::State& state, GroupId home, const Survivors& survivors,
                const CanWrite& can_write, const BranchesAhead& ahead = {});

// Returns the command that ends the failover of a home that was deposed at least `since` ago;
// nullopt if it is too early, or if the branches that it takes have not answered.
std::optional<directory::MoveHome> successor_of(const directory::State& state, GroupId home,
                                                const Survivors& survivors, Duration since, Hlc now,
                                                const CanWrite& can_write,
                                                const BranchesAhead& ahead = {});

// Makes the successors of one keyspace's homes cut it at one stamp if they lose writes (decision
// 27). Removes moves that must wait for the rest. `since`: the time since the last deposition.
void cut_together(const directory::State& state, const Survivors& survivors, Duration since,
                  std::vector<directory::MoveHome>& moves);

}  // namespace distkv::control
