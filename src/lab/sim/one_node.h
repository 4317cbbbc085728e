// The smallest planet: one node without faults, for any code that just needs a World.
#pragma once

#include "sim/planet.h"

namespace distkv::sim {

PlanetOptions one_calm_node(Duration length, std::uint64_t seed = 1);

// Runs `program` there, once. Returns false if it has not ended after an hour.
[[nodiscard]] bool run_on_one_node(const Program& program);

}  // namespace distkv::sim
