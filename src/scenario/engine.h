// The engine of a simulated node: as on a real one, but in memory.
#pragma once

#include <memory>

#include "storage_memory/memory_engine.h"

namespace distkv::scenario {

// It writes late. The size of its buffers is drawn anew at each start.
world::Task<base::Result<std::unique_ptr<storage::Engine>>> open_engine(
    world::World& world, storage_memory::MemoryEngineOptions options);

}  // namespace distkv::scenario
