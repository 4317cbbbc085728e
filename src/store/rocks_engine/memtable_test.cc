// Tests our memtables inside RocksDB. The conformance suite tests the engine on top of them.
#include <atomic>
#include <thread>

#include <gtest/gtest.h>

#include "base/rng.h"
#include "rocks_engine/rocks_stores_test.h"
#include "storage/version_key.h"

namespace distkv::rocks_engine {
namespace {

constexpr std::uint64_t kKeys = 3000;

rocksdb::WriteOptions without_log() {
    rocksdb::WriteOptions how;
    how.disableWAL = true;
    return how;
}

// Some keys need more than one byte for their length, and some are prefixes of others.
std::string uneven_key(std::uint64_t number) {
    return std::to_string(number) + std::string(number % 7 == 0 ? 200 : 0, 'x');
}

class Memtables : public testing::Test {
protected:
    Memtables() {
        const RocksOptions options{.directory = root.path(), .memtable_bytes = 64 << 20};
        rocksdb::DB* opened = nullptr;
        const auto status = rocksdb::DB::Open(settings(options, make_cache(options), nullptr),
                                              root.path(), &opened);
        CHECK(status.ok());
        db.reset(opened);
    }
    // Checks that the test used only memtables, and no row reached a file.
    void TearDown() override {
        std::uint64_t bytes = 1;
        db->GetIntProperty(rocksdb::DB::Properties::kTotalSstFilesSize, &bytes);
        EXPECT_EQ(bytes, 0U);
    }

    std::unique_ptr<rocksdb::Iterator> walk(const rocksdb::Snapshot* at = nullptr) {
        rocksdb::ReadOptions how;
        how.total_order_seek = true;
        how.snapshot = at;
        return std::unique_ptr<rocksdb::Iterator>(db->NewIterator(how));
    }

    TemporaryDirectory root;
    std::unique_ptr<rocksdb::DB> db;
};

using Model = std::map<std::string, std::string>;

Model change_at_random(rocksdb::DB& db, Model model, base::Rng& rng) {
    for (int i = 0; i < 10'000; ++i) {
        const std::string name = uneven_key(rng.below(kKeys));
        if (rng.below(4) == 0) {
            EXPECT_TRUE(db.Delete(without_log(), name).ok());
            model.erase(name);
        } else {
            model[name] = std::to_string(i);
            EXPECT_TRUE(db.Put(without_log(), name, model[name]).ok());
        }
    }
    return model;
}

TEST_F(Memtables, AreWalkedBothWaysAndFromAnyKey) {
    base::Rng rng(1);
    const Model before = change_at_random(*db, {}, rng);
    const rocksdb::Snapshot* const then = db->GetSnapshot();
    const Model after = change_at_random(*db, before, rng);
    for (const auto& [at, model] : {std::pair(then, &before), {nullptr, &after}}) {
        const auto walk = this->walk(at);
        walk->SeekToFirst();
        for (const auto& [name, value] : *model) {
            ASSERT_TRUE(walk->Valid());
            ASSERT_EQ(walk->key(), name);
            ASSERT_EQ(walk->value(), value);
            walk->Next();
        }
        ASSERT_FALSE(walk->Valid());
        walk->SeekToLast();
        for (auto row = model->rbegin(); row != model->rend(); ++row, walk->Prev()) {
            ASSERT_TRUE(walk->Valid());
            ASSERT_EQ(walk->key(), row->first);
        }
        ASSERT_FALSE(walk->Valid());
        for (std::uint64_t i = 0; i < kKeys; ++i) {
            const auto next = model->lower_bound(uneven_key(i));
            walk->Seek(uneven_key(i));
            ASSERT_EQ(walk->Valid(), next != model->end());
            ASSERT_TRUE(!walk->Valid() || walk->key() == next->first);
            const auto behind = model->upper_bound(uneven_key(i));
            walk->SeekForPrev(uneven_key(i));
            ASSERT_EQ(walk->Valid(), behind != model->begin());
            ASSERT_TRUE(!walk->Valid() || walk->key() == std::prev(behind)->first);
        }
    }
    db->ReleaseSnapshot(then);
}

// An insert starts from the previous one's position. Here neighbouring rows come in any order.
TEST_F(Memtables, KeepVersionsOfCellsInOrder) {
    base::Rng rng(2);
    Model model;
    for (std::uint64_t stamp = 100; stamp < 30'000; ++stamp) {
        const std::uint64_t age = rng.below(3) == 0 ? rng.below(100) : 0;
        const std::string name = storage::version_key(
            {.space = {1}, .key = uneven_key(rng.below(1 + (stamp / 500)))},
            {.tag = crdt::Tag::kRegister}, {{stamp - age}, {model::RegionId{1}, 1}});
        if (age % 2 == 1) {
            ASSERT_TRUE(db->Delete(without_log(), name).ok());
            model.erase(name);
        } else {
            model[name] = std::to_string(stamp);
            ASSERT_TRUE(db->Put(without_log(), name, model[name]).ok());
        }
    }
    const auto forth = walk();
    const auto sought = walk();
    forth->SeekToFirst();
    for (const auto& [name, value] : model) {
        sought->Seek(name);
        ASSERT_TRUE(forth->Valid() && sought->Valid());
        ASSERT_EQ(forth->value(), value);
        ASSERT_EQ(sought->value(), value);
        forth->Next();
    }
    ASSERT_FALSE(forth->Valid());
}

TEST_F(Memtables, CanBeReadWhileOneWrites) {
    std::atomic<std::uint64_t> written = 0;
    std::jthread writer([&] {
        for (std::uint64_t i = 1; i <= 30'000; ++i) {
            // Scattered, each once.
            const std::uint64_t number = i * 7919 % 1'000'003;
            EXPECT_TRUE(db->Put(without_log(), std::to_string(number), std::to_string(i)).ok());
            written = i;
        }
    });
    for (std::uint64_t there = 0; there < 30'000;) {
        there = written;
        std::uint64_t found = 0;
        std::string last;
        const auto walk = this->walk();
        for (walk->SeekToFirst(); walk->Valid(); walk->Next()) {
            ASSERT_LT(last, walk->key().ToString());
            last = walk->key().ToString();
            found += std::stoull(walk->value().ToString()) <= there ? 1 : 0;
        }
        ASSERT_EQ(found, there);
        std::string value;
        const std::string newest = std::to_string(there * 7919 % 1'000'003);
        ASSERT_TRUE(there == 0 || db->Get({}, newest, &value).ok());
        ASSERT_TRUE(there == 0 || value == std::to_string(there));
    }
}

}  // namespace
}  // namespace distkv::rocks_engine
