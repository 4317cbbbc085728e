#include "scenario/engine.h"

#include <utility>

#include "write_buffer/late_engine.h"

namespace distkv::scenario {

world::Task<base::Result<std::unique_ptr<storage::Engine>>> open_engine(
    world::World& world, memory_engine::MemoryEngineOptions options) {
    auto below = CO_TRY(co_await memory_engine::MemoryEngine::open(world, std::move(options)));
    const std::size_t bytes = std::size_t{1} << world.rng().between(8, 16);
    co_return write_buffer::write_late(world, std::move(below),
                                       {.write_bytes = bytes, .bytes_max = 8 * bytes});
}

}  // namespace distkv::scenario
