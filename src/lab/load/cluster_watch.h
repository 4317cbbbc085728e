// Learns which server leads which slots, and asks again every second. Waiting for MOVED is not
// enough: a server that forwards requests never says it, and each request costs one more hop.
#pragma once

#include "load/routes.h"
#include "world/task.h"
#include "world/world.h"

namespace distkv::load {

// Asks one endpoint after the other until one answers. `login` is an encoded AUTH, or empty.
Task<Result<void>> learn_slots(World& world, Routes& routes, Bytes login);

Task<void> keep_learning_slots(World& world, Routes& routes, Bytes login);

}  // namespace distkv::load
