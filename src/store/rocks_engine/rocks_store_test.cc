// Tests what our settings make RocksDB do.
#include <fstream>
#include <sstream>

#include <gtest/gtest.h>

#include "base/rng.h"
#include "rocks_engine/rocks_stores_test.h"

namespace distkv::rocks_engine {
namespace {

constexpr std::size_t kValueBytes = 1024;

// Half of it is random, so it shrinks to a half.
std::string value(std::size_t row) {
    base::Rng rng(row);
    std::string bytes(kValueBytes, 'x');
    std::generate_n(bytes.begin(), kValueBytes / 2,
                    [&] { return static_cast<char>(rng.below(256)); });
    return bytes;
}

// Fills a store with so many memtables, reads it back, and returns how its files are compressed.
std::set<std::string> compressions_after(std::size_t memtables) {
    const TemporaryDirectory root;
    const RocksOptions options = small_options(root.path());
    rocksdb::DB* opened = nullptr;
    CHECK(rocksdb::DB::Open(settings(options, make_cache(options), nullptr), root.path(), &opened)
              .ok());
    const std::unique_ptr<rocksdb::DB> db(opened);
    const std::size_t rows = memtables * options.memtable_bytes / kValueBytes;
    for (std::size_t row = 0; row < rows; ++row) {
        EXPECT_TRUE(db->Put({}, std::to_string(row), value(row)).ok());
    }
    rocksdb::CompactRangeOptions everything;
    everything.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForce;
    EXPECT_TRUE(db->CompactRange(everything, nullptr, nullptr).ok());
    for (std::size_t row = 0; row < rows; ++row) {
        std::string found;
        EXPECT_TRUE(db->Get({}, std::to_string(row), &found).ok() && found == value(row)) << row;
    }
    rocksdb::TablePropertiesCollection files;
    EXPECT_TRUE(db->GetPropertiesOfAllTables(&files).ok());
    std::set<std::string> names;
    for (const auto& [path, file] : files) {
        names.insert(file->compression_name);
    }
    return names;
}

// The limit is files of 80 memtables: 5 GiB with those of a node.
TEST(RocksStore, OnlyALargeStoreUsesZstd) {
    EXPECT_EQ(compressions_after(120), std::set<std::string>{"LZ4"});
    EXPECT_EQ(compressions_after(200), std::set<std::string>{"ZSTD"});
}

// The manifest is one of these files, and has the first and the last key of each table.
void expect_no_file_with_a_removed_key(Compaction style) {
    const TemporaryDirectory root;
    const auto files_with = [&root](const char* text) {
        return std::ranges::count_if(
            std::filesystem::directory_iterator(root.path()), [text](const auto& file) {
                return (std::ostringstream() << std::ifstream(file.path()).rdbuf())
                    .str()
                    .contains(text);
            });
    };
    on_one_node([&](World& world) -> Task<void> {
        RocksOptions options = small_options(root.path());
        options.compaction = style;
        const auto engine = *co_await open_on(world, options, nullptr);
        storage::Batch rows;
        rows.put("kept", "1");
        rows.put("secret", "2");
        EXPECT_TRUE(engine->apply(rows));
        EXPECT_TRUE(co_await engine->flush());
        storage::Batch removal;
        removal.remove_range("s", "t");
        EXPECT_TRUE(engine->apply(removal));
        EXPECT_TRUE(co_await engine->flush());
        EXPECT_GE(files_with("secret"), 2);
        EXPECT_TRUE(co_await engine->compact({}));
        EXPECT_EQ(files_with("secret"), 0);
        EXPECT_GE(files_with("kept"), 1);
    });
}

TEST(RocksStore, ACompactionLeavesNoFileWithARemovedKey) {
    expect_no_file_with_a_removed_key(Compaction::kLeveled);
    expect_no_file_with_a_removed_key(Compaction::kTiered);
}

TEST(RocksStore, ADeepStoreChangesItsCompactionBothWays) {
    using enum Compaction;
    constexpr std::size_t kRows = 3001;  // A prime.
    const TemporaryDirectory root;
    std::map<std::string, std::string> expected;
    std::size_t writes = 0;
    for (const Compaction style : {kLeveled, kTiered, kLeveled, kTiered}) {
        RocksOptions options = small_options(root.path());
        options.compaction = style;
        const StoreRef store = Store::open(options, nullptr).value();
        for (const std::size_t until = writes + 2500; writes < until; ++writes) {
            const std::string key = std::to_string(writes * 1009 % kRows);
            ASSERT_TRUE(store->db().Put({}, key, expected[key] = value(writes)).ok());
        }
        for (const auto& [key, newest] : expected) {
            std::string found;
            ASSERT_TRUE(store->db().Get({}, key, &found).ok() && found == newest) << key;
        }
    }
    EXPECT_TRUE(verify(root.path()).empty());
}

}  // namespace
}  // namespace distkv::rocks_engine
