// Logs when a node begins to serve, and until then what it waits for.
#pragma once

#include "directory/contents.h"
#include "world/world.h"

namespace distkv::node {

// Returns when nothing is missing any more. `waits_for` says what is missing; empty if nothing.
Task<void> announce(World& world, std::function<std::string()> waits_for, directory::Endpoints at);

}  // namespace distkv::node
