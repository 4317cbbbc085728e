// The engine of a simulated node. It works like that of a real node, but in memory.
#pragma once

#include <memory>

#include "memory_engine/memory_engine.h"

namespace distkv::scenario {

// Opens a memory engine behind a write buffer. The buffer's size is drawn anew at each start.
world::Task<base::Result<std::unique_ptr<storage::Engine>>> open_engine(
    world::World& world, memory_engine::MemoryEngineOptions options);

}  // namespace distkv::scenario
