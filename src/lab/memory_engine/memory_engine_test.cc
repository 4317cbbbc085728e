// Tests what is particular to the memory engine. The conformance suite covers the rest.
#include "memory_engine/memory_engine.h"

#include <gtest/gtest.h>

#include "sim/one_node.h"

namespace distkv::memory_engine {
namespace {

void on_one_node(const sim::Program& program) {
    EXPECT_TRUE(sim::run_on_one_node(program));
}

Batch put(std::string key, std::string value) {
    Batch batch;
    batch.put(std::move(key), std::move(value));
    return batch;
}

TEST(MemoryEngine, VersionsGoWhenNobodySeesThem) {
    on_one_node([&](World& world) -> Task<void> {
        auto opened = co_await MemoryEngine::open(world, {});
        MemoryEngine& engine = **opened;
        EXPECT_TRUE(engine.apply(put("a", "1")));
        auto first = engine.snapshot();
        EXPECT_TRUE(engine.apply(put("a", "2")));
        auto second = engine.snapshot();
        EXPECT_TRUE(engine.apply(put("a", "3")));
        EXPECT_TRUE(engine.apply(put("a", "4")));
        EXPECT_EQ(engine.versions(), 3U);
        EXPECT_EQ(engine.get("a", first.get())->value, "1");
        EXPECT_EQ(engine.get("a", second.get())->value, "2");
        first.reset();
        EXPECT_EQ(engine.versions(), 2U);
        Batch removal;
        removal.remove_range("", "b");
        EXPECT_TRUE(engine.apply(removal));
        EXPECT_EQ(engine.get("a", second.get())->value, "2");
        EXPECT_EQ(engine.get("a", nullptr)->presence, Presence::kAbsent);
        second.reset();
        EXPECT_EQ(engine.versions(), 0U);
    });
}

// Flips one bit of the file, and checks the result of opening the engine.
void damage_and_open(std::string file, std::uint64_t offset_from_end, std::string expected) {
    on_one_node([=](World& world) -> Task<void> {
        {
            auto opened = co_await MemoryEngine::open(world, {.directory = "e"});
            for (int i = 0; i < 3; ++i) {
                EXPECT_TRUE((*opened)->apply(put("k", std::to_string(i))));
                EXPECT_TRUE((co_await (*opened)->flush()).has_value());
            }
            if (file == "e/image") {
                EXPECT_TRUE((co_await (*opened)->compact({})).has_value());
            }
        }
        auto damaged = co_await world.disk().open(file, world::OpenMode::kExisting);
        EXPECT_TRUE(damaged.has_value());
        const std::uint64_t at = (*damaged)->size() - offset_from_end;
        Bytes byte = *co_await (*damaged)->read(at, 1);
        byte[0] = static_cast<char>(byte[0] ^ 1);
        EXPECT_TRUE((co_await (*damaged)->write(at, byte)).has_value());
        const auto opened = co_await MemoryEngine::open(world, {.directory = "e"});
        EXPECT_EQ(
            opened ? "opened " + (*opened)->get("k", nullptr)->value : to_string(opened.error()),
            expected);
    });
}

TEST(MemoryEngine, DamageToWhatWasAcknowledgedIsNamed) {
    // The journal holds three pairs of a 28-byte batch and a 30-byte mark.
    damage_and_open("e/journal-0", 3 * 58 - 20,
                    "corrupt: e/journal-0, offset 0: a record does not match its checksum, though "
                    "all below offset 28 had been synced");
    damage_and_open(
        "e/journal-0", 40,
        "corrupt: e/journal-0, offset 116: a record does not match its checksum, though "
        "all below offset 144 had been synced");
    // If only the last mark is damaged, nothing is lost.
    damage_and_open("e/journal-0", 1, "opened 2");
    damage_and_open("e/image", 1,
                    "corrupt: e/image, offset 58: a record does not match its checksum");
}

TEST(MemoryEngine, AFullDiskLosesNothing) {
    sim::Planet planet(sim::one_calm_node(100s), [&planet](World& world) -> Task<void> {
        sim::DiskImage& disk = planet.node({1}).disk();
        auto opened = co_await MemoryEngine::open(world, {});
        MemoryEngine& engine = **opened;
        for (int i = 0; i < 20; ++i) {
            EXPECT_TRUE(engine.apply(put(std::to_string(i), "x")));
            disk.set_full(true);
            EXPECT_EQ((co_await engine.flush()).error().code, Errc::kFull);
            EXPECT_EQ(engine.durable().value, static_cast<std::uint64_t>(i));
            disk.set_full(false);
            EXPECT_TRUE((co_await engine.flush()).has_value());
        }
        EXPECT_EQ(engine.stats().compactions, 0U) << "the journal went on";
        opened->reset();
        auto again = co_await MemoryEngine::open(world, {});
        EXPECT_EQ((*again)->stats().keys_estimated, 20U);
        co_await world.sleep_for(1h);
    });
    planet.run();
}

TEST(MemoryEngine, APowerCutBringsNoCompactedRowBack) {
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
        sim::Planet planet(sim::one_calm_node(20s, seed), [](World& world) -> Task<void> {
            auto opened = co_await MemoryEngine::open(world, {});
            MemoryEngine& engine = **opened;
            EXPECT_TRUE(engine.apply(put("k", "secret")));
            EXPECT_TRUE((co_await engine.flush()).has_value());
            EXPECT_TRUE(engine.apply(put("k", "other")));
            EXPECT_TRUE((co_await engine.compact({})).has_value());
            co_await world.sleep_for(1h);
        });
        planet.stage().events.schedule_in(10s, [&planet, seed] {
            planet.node({1}).crash();  // Its next start would remove the file again.
            for (const auto& [name, bytes] : planet.node({1}).disk().back_up()) {
                EXPECT_FALSE(bytes.contains("secret")) << name << ", seed " << seed;
            }
        });
        planet.run();
    }
}

TEST(MemoryEngine, ACancelledFlushIsMadeGood) {
    on_one_node([&](World& world) -> Task<void> {
        auto opened = co_await MemoryEngine::open(world, {});
        MemoryEngine& engine = **opened;
        for (int i = 0; i < 50; ++i) {
            EXPECT_TRUE(engine.apply(put(std::to_string(i), "x")));
            {
                world::Scope scope(world.scheduler());
                auto flush = [](MemoryEngine& flushed) -> Task<void> {
                    static_cast<void>(co_await flushed.flush());
                };
                scope.spawn("flush", flush(engine));
                co_await world.sleep_for(10us * i);
            }
            EXPECT_TRUE((co_await engine.flush()).has_value());
            EXPECT_EQ(engine.durable().value, static_cast<std::uint64_t>(i + 1));
        }
        opened->reset();
        auto again = co_await MemoryEngine::open(world, {});
        EXPECT_EQ((*again)->stats().keys_estimated, 50U);
    });
}

}  // namespace
}  // namespace distkv::memory_engine
