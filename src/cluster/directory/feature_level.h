// The rules of the cluster's feature level: model/feature_level.h says what it is for.
#pragma once

#include "directory/state.h"

namespace distkv::directory {

// Returns the highest level that all members know, apart from removed ones.
std::uint64_t feature_level_possible(const State& state);

// The members that know no more than the cluster's level, while others do.
std::vector<NodeId> holding_back(const State& state);

// kInvalid: the cluster's level does not allow this command yet. Also call it before the command is
// written to the log: older programs could not read it.
Result<void> check_feature_level(const State& state, const Command& command);

}  // namespace distkv::directory
