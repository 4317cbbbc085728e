// Redis keeps a HyperLogLog in a string. DistKV has the same registers in a type of its own.
#pragma once

#include <optional>

#include "crdt/types/sketch.h"

namespace distkv::migrate {

// Returns nullopt if the string is no valid HyperLogLog.
std::optional<crdt::Sketch> sketch_in(ByteView string);
Bytes string_for(const crdt::Sketch& sketch);

}  // namespace distkv::migrate
