// The folders of a node's reactors. The first reactor has the data directory itself.
//
//     reactors           how many there are; a node that has never had two lacks this file
//     reactor-N/owner    the data directory and the reactor that the folder belongs to
//     round              in each of several folders: a number, and the CRC-32C of its digits
//
// If an operator restores an older copy of one folder, that copy looks intact, and a single node
// has no peer that would notice the lost writes. So all folders carry a counter, the *round*. The
// node writes the next round only when all folders have the present one. Their rounds therefore
// never differ by more than one, unless a folder has been replaced.
#pragma once

#include "directory/contents.h"
#include "world/world.h"

namespace distkv::node {

// Returns how many reactors may have data here. The node must run at least as many.
Task<Result<std::size_t>> count_folders(World& world);

// Makes the folders of new reactors. Fails with kInvalid if one of the others is missing: its
// replicas would be founded again, without their votes. It also fails if one is an older copy.
Task<Result<void>> open_folders(World& world, directory::Incarnation owner);

// Writes a round each second, until the node is asked to stop.
Task<void> count_rounds(World& world);

// Lets the next start run only `keep` reactors. The others must have no replicas, and get none.
Task<Result<void>> give_up_folders(World& world, std::size_t keep);

}  // namespace distkv::node
