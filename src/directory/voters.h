// Which nodes should vote in the directory.
#pragma once

#include <functional>
#include <vector>

#include "directory/state.h"

namespace distkv::directory {

// One, three or five of the active nodes, as many as there are nodes for: spread over the regions
// as evenly as possible, and over their racks, with as few changes as that allows. Nodes that are
// not `up` are no candidates. Ascending. Empty: there is no candidate, and all should stay as it
// is.
//
// Among three or more regions none gets a majority, so each may die. That comes first: there are
// three voters instead of five, and a voter that is down or drains stays, if it is needed for that.
//
// A voter that drains goes on voting where fewer than three nodes would be left to vote: with one
// voter, one more failure could end all changes for ever. Two are no better, since they need both.
std::vector<NodeId> choose_directory_voters(const State& state,
                                            const std::function<bool(NodeId)>& is_up);

}  // namespace distkv::directory
