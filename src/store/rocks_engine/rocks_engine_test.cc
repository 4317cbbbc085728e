// Tests what is particular to RocksDB: damage, a full disk, a real reactor, and the tools.
#include <atomic>
#include <fstream>

#include <gtest/gtest.h>
#include <rocksdb/perf_context.h>

#include "base/seeds_test.h"
#include "os/node.h"
#include "rocks_engine/rocks_stores_test.h"

namespace distkv::rocks_engine {
namespace {

using storage::Batch;
using storage::Engine;
using storage::Presence;

std::string key(int i) {
    return "key" + std::to_string(1'000'000 + i);
}

Batch put(ByteView key, ByteView value) {
    Batch batch;
    batch.put(key, value);
    return batch;
}

// Writes ten thousand keys, which make several tables.
Task<void> fill(Engine& engine) {
    for (int i = 0; i < 10'000; ++i) {
        while (!engine.apply(put(key(i), "value " + std::to_string(i)))) {
            EXPECT_TRUE((co_await engine.flush()).has_value());
        }
    }
    EXPECT_TRUE((co_await engine.flush()).has_value());
}

// With `compacted`, no background work is left. That saves time, because RocksDB pauses for a
// second after a compaction fails on damaged data.
void make_store(const std::string& directory, bool compacted = false) {
    on_one_node([&](World& world) -> Task<void> {
        auto engine = co_await open(world, small_options(directory));
        EXPECT_TRUE(engine.has_value());
        co_await fill(**engine);
        if (compacted) {
            EXPECT_TRUE((co_await (*engine)->compact({})).has_value());
        }
    });
}

// Returns the files that hold data.
std::vector<std::filesystem::path> files_of(const std::string& directory) {
    std::vector<std::filesystem::path> files;
    for (const auto& entry : std::filesystem::directory_iterator(directory)) {
        const std::string name = entry.path().filename().string();
        if (entry.file_size() > 0 && !name.starts_with("LOG") && !name.starts_with("OPTIONS")) {
            files.push_back(entry.path());
        }
    }
    std::ranges::sort(files);
    return files;
}

class RocksEngine : public testing::Test {
protected:
    // Opens a small store in `directory`. No file can be made there while `full` is set.
    void with_engine(const std::function<Task<void>(World&, Engine&)>& story) const {
        on_one_node([&](World& world) -> Task<void> {
            const auto engine =
                (co_await open_on(world, small_options(directory), env.get())).value();
            co_await story(world, *engine);
        });
    }

    const TemporaryDirectory root;
    const std::string directory = root.path() + "/store";
    std::atomic<bool> full = false;
    const std::unique_ptr<rocksdb::Env> env = env_with({.create = [this] { return !full; }});
};
using LateOnRocks = RocksEngine;

TEST_F(RocksEngine, RefusesOptionsThatCannotWork) {
    on_one_node([](World& world) -> Task<void> {
        RocksOptions relative = small_options("store");
        EXPECT_EQ((co_await open(world, relative)).error().code, Errc::kInvalid);
        RocksOptions cramped = small_options("/dev/shm/never-made");
        cramped.cache_bytes = 1 << 20;
        EXPECT_EQ((co_await open(world, cramped)).error().code, Errc::kInvalid);
    });
}

TEST_F(RocksEngine, AHeldDatabaseIsNotDamaged) {
    on_one_node([&](World& world) -> Task<void> {
        auto first = co_await open(world, small_options(directory));
        EXPECT_TRUE(first.has_value());
        const auto second = co_await open(world, small_options(directory));
        EXPECT_EQ(second.error().code, Errc::kRetry) << second.error().detail;
    });
}

TEST_F(RocksEngine, NobodyStepsOverRemovedRowsBehindTheRange) {
    with_engine([&](World&, Engine& engine) -> Task<void> {
        Batch batch = put(key(100), "stays");
        for (int i = 1; i < 100; ++i) {
            batch.remove(key(i));
        }
        EXPECT_TRUE(engine.apply(batch).has_value());
        rocksdb::SetPerfLevel(rocksdb::kEnableCount);
        rocksdb::get_perf_context()->Reset();
        EXPECT_EQ(engine.first(key(0), key(2))->presence, Presence::kAbsent);
        EXPECT_EQ(rocksdb::get_perf_context()->internal_delete_skipped_count, 1U);
        std::vector<storage::Range> ranges{{key(0), key(2)}};
        EXPECT_TRUE((co_await engine.prefetch_ranges(ranges, 1000, nullptr)).has_value());
        EXPECT_EQ(rocksdb::get_perf_context()->internal_delete_skipped_count, 2U);
        EXPECT_EQ(engine.first(key(0), key(101))->value, "stays");
    });
}

TEST_F(RocksEngine, ALongWalkStepsButNotOverManyRemovedRows) {
    with_engine([&](World&, Engine& engine) -> Task<void> {
        Batch batch = put(key(5000), "last");
        for (int i = 0; i < 5000; ++i) {
            i < 100 ? batch.put(key(i), "stays") : batch.remove(key(i));
        }
        EXPECT_TRUE(engine.apply(batch).has_value());
        rocksdb::SetPerfLevel(rocksdb::kEnableCount);
        for (const bool seeks_last : {true, false}) {
            rocksdb::get_perf_context()->Reset();
            const auto cursor = engine.cursor({key(0), {}}, nullptr).value();
            for (int i = 0; i < 100; ++i) {
                EXPECT_TRUE(cursor->seek(key(i)).has_value());
                EXPECT_EQ(cursor->key(), key(i));
            }
            EXPECT_LT(rocksdb::get_perf_context()->seek_on_memtable_count, 10U);
            EXPECT_TRUE((seeks_last ? cursor->seek(key(5000)) : cursor->next()).has_value());
            EXPECT_EQ(cursor->value(), "last");
            EXPECT_EQ(rocksdb::get_perf_context()->internal_delete_skipped_count < 100, seeks_last);
        }
        co_return;
    });
}

TEST_F(RocksEngine, TheRowsOfARemovedRangeLeaveTheMemory) {
    on_one_node([&](World& world) -> Task<void> {
        auto engine = co_await open(world, {.directory = directory});
        Batch batch;
        for (int i = 1; i < 2000; ++i) {
            batch.put(key(i), "goes");
        }
        batch.remove_range(key(0), key(2000));
        const storage::Sequence removed = (*engine)->apply(batch).value();
        for (int i = 0; i < 6000 && (*engine)->durable() < removed; ++i) {
            co_await world.sleep_for(10ms);
        }
        EXPECT_GE((*engine)->durable(), removed);
    });
}

TEST_F(RocksEngine, ToolsTellWhatIsThere) {
    EXPECT_EQ(describe(directory).error().code, Errc::kNotFound);
    make_store(directory);
    EXPECT_TRUE(verify(directory).empty());
    const auto text = describe(directory);
    ASSERT_TRUE(text.has_value()) << text.error().detail;
    EXPECT_TRUE(text->contains("last sequence       10000\n")) << *text;
    // RocksDB's threads decide the level.
    EXPECT_TRUE(text->contains("  level ") && text->contains(".sst  ")) << *text;
}

// Damages each file in turn, at a seeded place. Nothing may crash, verify() must name what it
// finds, and no read may return a wrong value.
class Damage {
public:
    static void cut(const std::filesystem::path& file, std::uint64_t seed) {
        base::Rng rng(seed);
        std::filesystem::resize_file(file, rng.below(std::filesystem::file_size(file)));
    }
    static void flip(const std::filesystem::path& file, std::uint64_t seed) {
        base::Rng rng(seed);
        std::fstream stream(file, std::ios::in | std::ios::out | std::ios::binary);
        const auto at = static_cast<std::streamoff>(rng.below(std::filesystem::file_size(file)));
        stream.seekg(at);
        const auto byte = static_cast<char>(stream.get() ^ (1 << rng.below(8)));
        stream.seekp(at);
        stream.put(byte);
    }

    // Opens and reads the copy in `directory`, and returns the outcome.
    static std::string outcome(const std::string& directory) {
        std::string outcome;
        on_one_node([&](World& world) -> Task<void> {
            auto opened = co_await open(world, small_options(directory));
            if (!opened) {
                outcome = "refused: " + to_string(opened.error());
                co_return;
            }
            outcome = co_await read_all(**opened);
        });
        return outcome;
    }

private:
    static Task<std::string> read_all(Engine& engine) {
        for (int i = 0; i < 10'000; i += 7) {
            std::vector<Bytes> keys(1, key(i));
            const auto fetched = co_await engine.prefetch(std::move(keys), nullptr);
            if (!fetched) {
                co_return "read error: " + to_string(fetched.error());
            }
            const auto found = engine.get(key(i), nullptr);
            if (!found || found->presence != Presence::kFound) {
                co_return "lost";
            }
            if (found->value != "value " + std::to_string(i)) {
                co_return "wrong";
            }
        }
        co_return "whole";
    }
};

TEST_F(RocksEngine, ADamagedDirectoryIsNamedAndNeverCrashes) {
    const std::string original = root.path() + "/original";
    make_store(original, true);
    std::set<std::string> kinds;
    const std::vector<std::filesystem::path> files = files_of(original);
    for (std::uint64_t seed = 0; seed < 60; ++seed) {
        const std::string copy = root.path() + "/copy";
        std::filesystem::remove_all(copy);
        std::filesystem::copy(original, copy);
        const std::filesystem::path file = copy / files[seed % files.size()].filename();
        const std::string name = file.filename().string();
        seed % 3 == 0 ? Damage::cut(file, seed) : Damage::flip(file, seed);
        const std::vector<std::string> problems = verify(copy);
        const std::string ended = Damage::outcome(copy);
        kinds.insert(ended.substr(0, ended.find(':')));
        EXPECT_NE(ended, "wrong") << name;
        EXPECT_TRUE(!ended.starts_with("refused") || ended.contains("corrupt")) << name << ended;
        if (name.ends_with(".sst")) {
            EXPECT_FALSE(problems.empty()) << name << " seed " << seed;
            EXPECT_TRUE(problems.empty() || problems.front().contains(name)) << problems.front();
        }
    }
    EXPECT_TRUE(kinds.contains("refused"));
    EXPECT_TRUE(kinds.contains("read error"));
}

// RocksDB reads the end of a table when it opens. Damage there keeps the whole database from
// opening, and the error must still name the table.
TEST_F(RocksEngine, DamageAtTheEndOfATableIsNamed) {
    make_store(directory, true);
    const auto files = files_of(directory);
    const auto table = std::ranges::find_if(
        files, [](const std::filesystem::path& file) { return file.extension() == ".sst"; });
    ASSERT_NE(table, files.end());
    const std::filesystem::path path = directory / table->filename();
    const auto size = static_cast<std::streamoff>(std::filesystem::file_size(path));
    std::fstream stream(path, std::ios::in | std::ios::out | std::ios::binary);
    for (std::streamoff back = 1; back < std::min<std::streamoff>(size, 2000); back += 13) {
        const auto flip = [&] {
            stream.seekg(size - back);
            const auto byte = static_cast<char>(stream.get() ^ 1);
            stream.seekp(size - back);
            stream.put(byte).flush();
        };
        flip();
        const std::vector<std::string> problems = verify(directory);
        flip();
        EXPECT_TRUE(problems.empty() || problems.front().contains(table->filename().string()))
            << back << " from the end: " << problems.front();
    }
    EXPECT_TRUE(verify(directory).empty());
}

TEST_F(RocksEngine, WithoutCurrentNothingIsBegunAnew) {
    make_store(directory);
    std::filesystem::remove(directory + "/CURRENT");
    const auto before = files_of(directory);
    EXPECT_TRUE(Damage::outcome(directory).contains("CURRENT is missing"));
    EXPECT_EQ(files_of(directory), before);
    ASSERT_FALSE(verify(directory).empty());
    EXPECT_TRUE(verify(directory).front().contains("CURRENT is missing"));
}

// ---- a full disk

// Writes until the engine refuses, and returns the error.
Error refusal(Engine& engine) {
    for (int i = 0;; ++i) {
        const auto applied = engine.apply(put("more" + std::to_string(i), std::string(1000, 'x')));
        if (!applied) {
            return applied.error();
        }
    }
}

TEST_F(RocksEngine, AFullDiskIsToldAndRecoversWithSpace) {
    with_engine([&](World&, Engine& engine) -> Task<void> {
        EXPECT_TRUE(engine.apply(put("a", "1")));
        full = true;
        const auto flushed = co_await engine.flush();
        EXPECT_EQ(flushed.error().code, Errc::kFull) << flushed.error().detail;
        EXPECT_EQ(engine.durable().value, 0U);
        EXPECT_EQ(refusal(engine).code, Errc::kFull);
        full = false;
        const auto again = co_await engine.flush();
        EXPECT_TRUE(again.has_value()) << again.error().detail;
        EXPECT_TRUE(engine.apply(put("b", "2")).has_value());
        std::vector<Bytes> keys(1, "a");
        EXPECT_TRUE((co_await engine.prefetch(std::move(keys), nullptr)).has_value());
        EXPECT_EQ(engine.get("a", nullptr)->value, "1");
    });
}

TEST_F(RocksEngine, TakesWritesAgainWithoutAFlushOfOurs) {
    with_engine([&](World& world, Engine& engine) -> Task<void> {
        EXPECT_TRUE(engine.apply(put("a", "1")));
        full = true;
        EXPECT_FALSE(co_await engine.flush());
        EXPECT_FALSE(engine.apply(put("b", "2")));
        full = false;
        const MonoTime patience = world.mono_now() + std::chrono::seconds(20);
        while (!engine.apply(put("b", "2")) && world.mono_now() < patience) {
            co_await world.sleep_for(std::chrono::milliseconds(10));
        }
        EXPECT_TRUE(engine.apply(put("c", "3")));
    });
}

TEST_F(LateOnRocks, ABufferThatAFullDiskRefusesIsKept) {
    on_one_node([&](World& world) -> Task<void> {
        RocksStores stores(root.path(), 1, env.get());
        auto engine = (co_await stores.open(world, "store")).value();
        EXPECT_TRUE(engine->apply(put("a", "1")));
        full = true;
        EXPECT_FALSE(co_await engine->flush());
        const storage::Sequence kept = engine->apply(put("b", "2")).value();
        EXPECT_EQ((co_await engine->flush()).error().code, Errc::kFull);
        EXPECT_EQ(engine->apply(put("c", "3")).error().code, Errc::kFull);
        EXPECT_EQ(engine->get("b", nullptr)->value, "2");
        EXPECT_LT(engine->durable(), kept);
        full = false;
        co_await world.sleep_for(2s);
        EXPECT_TRUE(co_await engine->flush());
        EXPECT_EQ(engine->durable(), kept);
    });
    std::string rows;
    EXPECT_TRUE(
        for_each_entry(directory, [&](auto name, auto value) { rows.append(name).append(value); }));
    EXPECT_EQ(rows, "a1b2");
}

// A plain prefetch would load only the first rows, which the buffer has removed.
TEST_F(LateOnRocks, OnePrefetchPassesAllThatTheBufferHasRemoved) {
    on_one_node([&](World& world) -> Task<void> {
        // A large memtable makes one file, so no compaction can replace what was prefetched.
        auto rocks = (co_await open(world, {.directory = directory})).value();
        co_await fill(*rocks);
        const auto engine = write_buffer::add_write_buffer(world, std::move(rocks));
        Batch removals;
        for (int i = 0; i < 9000; ++i) {
            removals.remove(key(i));
        }
        EXPECT_TRUE(engine->apply(removals));
        EXPECT_EQ(engine->first("key", "kez")->presence, Presence::kWouldBlock);
        std::vector<storage::Range> ranges(1, {"key", "kez"});
        EXPECT_TRUE(co_await engine->prefetch_ranges(std::move(ranges), 100, nullptr));
        EXPECT_EQ(engine->first("key", "kez")->key, key(9000));
        EXPECT_EQ(engine->stats().compactions, 0U);
    });
}

TEST_F(RocksEngine, SaysWhatARangeTakesOnTheDisk) {
    with_engine([&](World&, Engine& engine) -> Task<void> {
        co_await fill(engine);
        const auto all = co_await engine.disk_bytes({key(0), key(10'000)});
        const auto half = co_await engine.disk_bytes({key(0), key(5'000)});
        const auto none = co_await engine.disk_bytes({"x", "y"});
        EXPECT_GT(all.value(), 10'000U);
        EXPECT_GT(half.value(), *all / 4);
        EXPECT_LT(half.value(), *all * 3 / 4);
        EXPECT_EQ(none.value(), 0U);
    });
}

// ---- the real world

Task<void> write_and_read(World& world, std::string directory, bool& ended) {
    auto opened = co_await open(world, small_options(std::move(directory)));
    EXPECT_TRUE(opened.has_value()) << opened.error().detail;
    co_await fill(**opened);
    EXPECT_GE((*opened)->durable().value, 10'000U);
    EXPECT_TRUE((co_await (*opened)->compact({})).has_value());
    EXPECT_GT((*opened)->stats().compactions, 0U);
    // RocksDB may go on with compactions of its own, which replace the prefetched file.
    storage::Lookup found{.presence = Presence::kWouldBlock};
    while (found.presence == Presence::kWouldBlock) {
        std::vector<Bytes> keys(1, key(5000));
        EXPECT_TRUE((co_await (*opened)->prefetch(std::move(keys), nullptr)).has_value());
        found = (*opened)->get(key(5000), nullptr).value();
    }
    EXPECT_EQ(found.value, "value 5000");
    // The work of a cancelled task goes on, and must survive the engine's destruction.
    {
        world::Scope scope(world.scheduler());
        auto abandoned = [](Engine& engine) -> Task<void> {
            static_cast<void>(co_await engine.compact({}));
        };
        scope.spawn("abandoned", abandoned(**opened));
        co_await world.yield();
    }
    opened->reset();
    ended = true;
}

// Each newer version has a block of its own, which the read must get past.
TEST_F(RocksEngine, AnOldVersionBelowManyLargeOnesCanBeRead) {
    with_engine([&](World&, Engine& engine) -> Task<void> {
        std::vector<std::unique_ptr<storage::Snapshot>> held;
        for (const char each : {'a', 'b', 'c', 'd', 'e', 'f'}) {
            const std::string large(std::size_t{16} << 20, each);
            EXPECT_TRUE(engine.apply(put("key", large)).has_value());
            EXPECT_TRUE((co_await engine.flush()).has_value());
            held.push_back(engine.snapshot());
        }
        for (const auto& snapshot : held) {
            storage::Lookup found{.presence = Presence::kWouldBlock};
            for (int tries = 0; tries < 5 && found.presence == Presence::kWouldBlock; ++tries) {
                const std::vector<Bytes> keys(1, "key");
                EXPECT_TRUE((co_await engine.prefetch(keys, snapshot.get())).has_value());
                found = engine.get("key", snapshot.get()).value();
            }
            EXPECT_EQ(found.presence, Presence::kFound);
        }
        held.clear();
    });
}

void on_a_real_node(const TemporaryDirectory& root, const sim::Program& program) {
    std::filesystem::create_directories(root.path() + "/node");
    os::NodeOptions options;
    options.node = {1};
    options.cluster = {42};
    options.data_directory = root.path() + "/node";
    options.log_level = base::LogLevel::kError;
    auto node = os::Node::make(std::move(options));
    ASSERT_TRUE(node.has_value()) << node.error().detail;
    (*node)->start(program);
    (*node)->join();
}

TEST_F(RocksEngine, WorksOnARealReactor) {
    bool ended = false;
    on_a_real_node(root, [&](World& world) { return write_and_read(world, directory, ended); });
    EXPECT_TRUE(ended);
}

// Only here does a thread write while the reactor reads.
TEST_F(LateOnRocks, MatchesTheModelOnARealReactor) {
    for (std::uint64_t seed = 0; seed < base::seeds_here(12); ++seed) {
        const TemporaryDirectory own;
        RocksStores stores(own.path(), 3 * seed + 1);
        storage::conformance::Ledger ledger{.seed = seed, .undisturbed = seed % 2 == 0};
        on_a_real_node(own, [&](World& world) {
            return storage::conformance::live(world, stores, ledger, 3000);
        });
        ASSERT_TRUE(ledger.problems.empty()) << ledger.problems.front();
        EXPECT_GT(ledger.done["applied"], 1000U);
    }
}

}  // namespace
}  // namespace distkv::rocks_engine
