// Compares commands with a model of Redis, which maps keys to texts and expiries and has no cells.
// Two regions take turns. Each has seen all writes of the other, so the answers must be those of a
// single server.
#pragma once

#include <cstdint>
#include <string>

namespace distkv::commands {

// Returns the first difference, or an empty text. The same seed gives the same run.
std::string difference_of(std::uint64_t seed, int steps);

}  // namespace distkv::commands
