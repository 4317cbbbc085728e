#include "scenario/engine.h"

#include <utility>

#include "storage_late/late_engine.h"

namespace distkv::scenario {

world::Task<base::Result<std::unique_ptr<storage::Engine>>> open_engine(
    world::World& world, storage_memory::MemoryEngineOptions options) {
    auto below = CO_TRY(co_await storage_memory::MemoryEngine::open(world, std::move(options)));
    const std::size_t bytes = std::size_t{1} << world.rng().between(8, 16);
    co_return storage_late::write_late(world, std::move(below),
                                       {.write_bytes = bytes, .bytes_max = 8 * bytes});
}

}  // namespace distkv::scenario
