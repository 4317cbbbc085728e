// Which nodes should vote in the directory.
#pragma once

#include "directory/state.h"

namespace distkv::directory {

// Returns one, three or five of the serving nodes, as many as possible, in ascending order. They
// are spread evenly over regions and racks, with as few changes as that allows. A node that is not
// up does not begin to vote. A voter that is not up stays if no other node can take its place:
// fewer voters would not help.
//
// With three or more regions, none gets a majority, so any one may fail. That has priority: if it
// needs to, this picks three voters instead of five, or keeps a voter that is down or draining.
//
// Within a single region the same holds for three or more racks, but a voter that is down is
// replaced in another rack.
//
// A draining voter also stays if fewer than three voters would be left. With one voter, one more
// failure could block all changes for ever. Two are no better, since both are needed.
std::vector<NodeId> choose_directory_voters(const State& state,
                                            const std::function<bool(NodeId)>& is_up);

// Returns the command that corrects what the directory wants; nullopt if there is none, or none
// yet. `now` is the membership in effect. `keeps_up` says whether a replica acknowledges entries.
//
// The command names all voters, and the group gets there in one change (next_change.h). Single
// steps would pass through four or six voters, and one region could die with half of the votes.
//
// Any node may be dead and not yet count as silent. So the choice starts from the voters of `now`,
// not from the last wish. A node that is wanted, and stops before it votes, is thus given up.
std::optional<Command> next_voter_change(const State& state, const raft::Membership& now,
                                         const std::function<bool(NodeId)>& is_up,
                                         const std::function<bool(ReplicaId)>& keeps_up);

// Whether the nodes for which `has` is true are a majority of those that really vote, in `now`.
// Member::directory_voter is only a wish.
bool is_directory_majority(const State& state, const raft::Membership& now,
                           const std::function<bool(NodeId)>& has);

}  // namespace distkv::directory
