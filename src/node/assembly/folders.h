// The folders of a node's reactors. The first reactor has the data directory itself.
//
//     reactors           how many there are; a node that has never had two lacks this file
//     reactor-N/owner    the data directory and the reactor that the folder belongs to
#pragma once

#include "directory/contents.h"
#include "world/world.h"

namespace distkv::node {

// Returns how many reactors may have data here. The node must run at least as many.
world::Task<base::Result<std::size_t>> count_folders(world::World& world);

// Makes the folders of new reactors. Fails with kInvalid if one of the others is missing: its
// replicas would be founded again, without their votes.
world::Task<base::Result<void>> open_folders(world::World& world, directory::Incarnation owner);

// Lets the next start run only that many. The rest must have no replicas, now or later.
world::Task<base::Result<void>> give_up_folders(world::World& world, std::size_t keep);

}  // namespace distkv::node
