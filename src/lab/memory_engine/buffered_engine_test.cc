// Tests what the late-writing engine promises beyond the conformance suite.
#include "write_buffer/buffered_engine.h"

#include <gtest/gtest.h>

#include "memory_engine/memory_engine.h"
#include "sim/one_node.h"
#include "storage/change_set.h"
#include "storage/version_key.h"

namespace distkv::memory_engine {
namespace {

Task<std::unique_ptr<Engine>> open_buffered(World& world, MemoryEngineOptions options) {
    auto below = co_await MemoryEngine::open(world, std::move(options));
    co_return write_buffer::add_write_buffer(world, std::move(below).value(),
                                             {.write_bytes = 1000, .bytes_max = 4000});
}

Result<Sequence> put_into(Engine& engine, ByteView key) {
    Batch batch;
    batch.put(key, "value");
    return engine.apply(batch);
}

TEST(BufferedEngine, AStallFillsTheBufferUpToItsBoundAndLosesNothing) {
    EXPECT_TRUE(sim::run_on_one_node([](World& world) -> Task<void> {
        const auto engine = co_await open_buffered(world, {.stall_ppm = 1'000'000});
        int taken = 0;
        while (taken < 1000 && put_into(*engine, std::to_string(taken))) {
            ++taken;
            co_await world.sleep_for(1ms);
        }
        EXPECT_EQ(put_into(*engine, "more").error().code, Errc::kRetry);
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
            const Bytes name = rows.from + std::to_string(999 - i);
            EXPECT_EQ(engine->first(name, storage::behind(name))->presence, Presence::kAbsent);
            EXPECT_TRUE(put_into(*engine, name));
            const auto cursor = engine->cursor(rows, nullptr).value();
            int seen = 0;
            for (auto at = cursor->seek(rows.from); at.value() == Cursor::SeekResult::kAtKey;
                 at = cursor->next()) {
                ++seen;
            }
            EXPECT_EQ(seen, i + 1);
            co_await world.sleep_for(100us);
        }
    }));
}

Range rows_of(const char* key) {
    return storage::everything_below(storage::key_prefix({{1}, {0}, key}));
}

// Folds the rows a, b and c of the key "large", between an older a and the removal of b.
void apply_folded(Engine& engine) {
    const Bytes prefix = rows_of("large").from;
    const storage::EncodedChange change{.key = "large"};
    const auto unfold = [prefix](ByteView names, Batch& into) {
        for (const char name : names) {
            into.put(prefix + name, {&name, 1});
        }
        return Result<void>();
    };
    Batch batch;
    batch.put(prefix + 'a', "old");
    batch.add_folded(std::make_shared<storage::FoldedRows>(model::SpaceId{1}, std::span(&change, 1),
                                                           "abc", unfold));
    batch.remove(prefix + 'b');
    EXPECT_TRUE(engine.apply(batch));
}

std::string values_in(Engine& engine, const Range& rows, const storage::Snapshot* at = nullptr) {
    const auto cursor = engine.cursor(rows, at).value();
    std::string values;
    auto place = cursor->seek(rows.from).value();
    for (; place == Cursor::SeekResult::kAtKey; place = cursor->next().value()) {
        values += cursor->value();
    }
    return place == Cursor::SeekResult::kEnd ? values : "would block";
}

TEST(BufferedEngine, OnlyReadersOfFoldedRowsWaitAndNotThroughAStall) {
    for (const std::uint32_t stall_ppm : {0U, 1'000'000U}) {
        EXPECT_TRUE(sim::run_on_one_node([=](World& world) -> Task<void> {
            const auto engine = co_await open_buffered(world, {.stall_ppm = stall_ppm});
            const Range large = rows_of("large");
            apply_folded(*engine);
            apply_folded(*engine);  // Into the second buffer.
            EXPECT_EQ(engine->get(large.from + 'c', nullptr)->presence, Presence::kWouldBlock);
            EXPECT_EQ(engine->first(large.from, large.until)->presence, Presence::kWouldBlock);
            EXPECT_EQ(values_in(*engine, {}), "would block");
            EXPECT_EQ(values_in(*engine, rows_of("other")), "");
            EXPECT_TRUE(co_await engine->prefetch_ranges(std::vector(1, large), 1000, nullptr));
            EXPECT_EQ(values_in(*engine, large), "ac");
        }));
    }
}

TEST(BufferedEngine, ASnapshotHasTheFoldedRowsFromBeforeIt) {
    EXPECT_TRUE(sim::run_on_one_node([](World& world) -> Task<void> {
        const auto engine = co_await open_buffered(world, {});
        EXPECT_TRUE(put_into(*engine, "shares the buffer"));
        const auto before = engine->snapshot();
        apply_folded(*engine);
        const auto after = engine->snapshot();
        EXPECT_TRUE(put_into(*engine, rows_of("large").from + 'd'));
        EXPECT_TRUE(co_await engine->flush());
        EXPECT_EQ(values_in(*engine, rows_of("large"), before.get()), "");
        EXPECT_EQ(values_in(*engine, rows_of("large"), after.get()), "ac");
        EXPECT_EQ(values_in(*engine, rows_of("large")), "acvalue");
    }));
}

TEST(BufferedEngine, TheLastChangeOfANameWinsAmongNamesThatDifferLate) {
    EXPECT_TRUE(sim::run_on_one_node([](World& world) -> Task<void> {
        const auto engine = co_await open_buffered(world, {});
        std::map<Bytes, Bytes> expected;
        Batch batch;
        for (int i = 0; i < 3000; ++i) {
            Bytes name = rows_of("large").from;
            for (auto pieces = world.rng().between(0, 6); pieces > 0; --pieces) {
                name.append(9, world.rng().between(0, 1) == 0 ? '\0' : '\xff');
            }
            batch.put(name, expected[name] = std::to_string(i));
        }
        EXPECT_TRUE(engine->apply(batch));
        EXPECT_TRUE(co_await engine->flush());
        for (const auto& [name, value] : expected) {
            EXPECT_EQ(engine->get(name, nullptr)->value, value);
        }
    }));
}

}  // namespace
}  // namespace distkv::memory_engine
