// Tests what the late-writing engine promises beyond the conformance suite.
#include "write_buffer/buffered_engine.h"

#include <gtest/gtest.h>

#include "memory_engine/memory_engine.h"
#include "sim/one_node.h"
#include "storage/version_key.h"

namespace distkv::memory_engine {
namespace {

using world::Task;
using world::World;
using namespace std::chrono_literals;

Task<std::unique_ptr<Engine>> open_buffered(World& world, MemoryEngineOptions options) {
    auto below = co_await MemoryEngine::open(world, std::move(options));
    co_return write_buffer::add_write_buffer(world, std::move(below).value(),
                                             {.write_bytes = 1000, .bytes_max = 4000});
}

base::Result<Sequence> put(Engine& engine, base::ByteView key) {
    Batch batch;
    batch.put(key, "value");
    return engine.apply(batch);
}

TEST(BufferedEngine, AStallFillsTheBufferUpToItsBoundAndLosesNothing) {
    EXPECT_TRUE(sim::run_on_one_node([](World& world) -> Task<void> {
        const auto engine = co_await open_buffered(world, {.stall_ppm = 1'000'000});
        int taken = 0;
        while (taken < 1000 && put(*engine, std::to_string(taken))) {
            ++taken;
            co_await world.sleep_for(1ms);
        }
        EXPECT_EQ(put(*engine, "more").error().code, base::Errc::kRetry);
        EXPECT_GT(engine->stats().memory_bytes, 5000U);
        EXPECT_LT(engine->stats().memory_bytes, 5200U);
        for (int i = 0; i < taken; ++i) {
            EXPECT_EQ(engine->get(std::to_string(i), nullptr)->value, "value");
        }
        EXPECT_EQ(engine->get("more", nullptr)->presence, Presence::kAbsent);
        EXPECT_EQ(engine->durable(), Sequence{});
    }));
}

TEST(BufferedEngine, WritersOfAKeyNeverHoldUpItsReaders) {
    EXPECT_TRUE(sim::run_on_one_node([](World& world) -> Task<void> {
        const auto engine = co_await open_buffered(world, {});
        const Range rows = storage::everything_below(storage::key_prefix({{1}, {0}, "hot"}));
        for (int i = 0; i < 200; ++i) {
            const base::Bytes name = rows.from + std::to_string(999 - i);
            EXPECT_EQ(engine->first(name, storage::behind(name))->presence, Presence::kAbsent);
            EXPECT_TRUE(put(*engine, name));
            const auto cursor = engine->cursor(rows, nullptr).value();
            int seen = 0;
            for (auto at = cursor->seek(rows.from); at.value() == Cursor::Place::kAtKey;
                 at = cursor->next()) {
                ++seen;
            }
            EXPECT_EQ(seen, i + 1);
            co_await world.sleep_for(100us);
        }
    }));
}

}  // namespace
}  // namespace distkv::memory_engine
