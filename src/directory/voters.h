// Which nodes should vote in the directory.
#pragma once

#include <functional>
#include <vector>

#include "directory/state.h"

namespace distkv::directory {

// Returns one, three or five of the active nodes, as many as possible, in ascending order. They are
// spread evenly over regions and racks, with as few changes as that allows. Nodes that are not up
// are no candidates. An empty result means that there is no candidate, and nothing should change.
//
// With three or more regions, none gets a majority, so any one may fail. That has priority: if it
// needs to, this picks three voters instead of five, or keeps a voter that is down or draining.
//
// A draining voter also stays if fewer than three voters would be left. With one voter, one more
// failure could block all changes for ever. Two are no better, since both are needed.
std::vector<NodeId> choose_directory_voters(const State& state,
                                            const std::function<bool(NodeId)>& is_up);

}  // namespace distkv::directory
