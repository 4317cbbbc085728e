// Puts the steps of a request in words: what each layer has decided and why, how long that took,
// and how much of the time light needs in fibre.
//
// Each microsecond of the request counts for exactly one step. The time before an attempt is the
// router's, and the time after the last one is the reply's.
#pragma once

#include "directory/state.h"
#include "node/explain/recorder.h"

namespace distkv::node {

// Names and places come from the directory as it is now. `distance_share` scales the distances.
admin::Waterfall waterfall_of(const KeptRequest& request, const directory::State& directory,
                              double distance_share);

// A line for each step, and one for the total.
std::vector<std::string> lines_of(const admin::Waterfall& waterfall);

}  // namespace distkv::node
