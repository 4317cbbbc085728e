// The folders of a node's reactors. The first reactor has the data directory itself.
//
//     reactors           how many there are; a node that has never had two lacks this file
//     reactor-N/owner    the data directory and the reactor that the folder belongs to
//     round              in each of several folders: a number, and the CRC-32C of its digits
//
// An older copy of one folder looks intact, and a single node has no peer that would notice it. So
// the folders witness each other. The node writes the next *round* to all of them only when all
// have the present one, so their rounds never differ by more than one.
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

// Lets the next start run only that many. The rest must have no replicas, now or later.
Task<Result<void>> give_up_folders(World& world, std::size_t keep);

}  // namespace distkv::node
