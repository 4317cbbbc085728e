#include <fcntl.h>
#include <sys/uio.h>
#include <unistd.h>

#include <gtest/gtest.h>

#include "rocks_engine/rocks_stores_test.h"

namespace distkv::rocks_engine {
namespace {

using storage::Presence;

// One table on the disk has all keys, and a newer one removes a range. No block is in the cache.
class ColdTable : public testing::Test {
protected:
    void SetUp() override {
        on_one_node([&](World& world) -> Task<void> {
            const auto engine = (co_await open(world, small_options(root_.path()))).value();
            storage::Batch rows;
            for (int i = 0; i < 10'000; ++i) {
                rows.put(key(i), "value");
            }
            EXPECT_TRUE(engine->apply(rows));
            EXPECT_TRUE(co_await engine->flush());
            EXPECT_TRUE(co_await engine->compact({}));
        });
        for (const auto& file : std::filesystem::directory_iterator(root_.path())) {
            if (file.path().extension() == ".sst") {
                fd = ::open(file.path().c_str(), O_RDWR);
            }
        }
        ASSERT_GE(fd, 0);
        char byte = 0;
        const iovec one{&byte, 1};
        if (::preadv2(fd, &one, 1, 0, RWF_NOWAIT) != 1) {
            GTEST_SKIP() << "this file system has no reads that do not wait";
        }
    }
    void TearDown() override { ::close(fd); }

    // Looks for keys without a prefetch, and counts the outcomes. nullopt stands for an error.
    std::map<std::optional<Presence>, int> look_up() {
        std::map<std::optional<Presence>, int> counts;
        on_one_node([&](World& world) -> Task<void> {
            const auto engine = (co_await open(world, small_options(root_.path()))).value();
            storage::Batch removal;
            removal.remove_range(key(1), key(2));
            EXPECT_TRUE(engine->apply(removal));
            EXPECT_TRUE(co_await engine->flush());
            for (int i = 0; i < 10'000; i += 100) {
                const auto found = engine->first(key(i), key(i + 1));
                ++counts[found ? std::optional(found->presence) : std::nullopt];
            }
        });
        return counts;
    }

    int fd = -1;

private:
    static std::string key(int i) { return std::to_string(1'000'000 + i); }

    const TemporaryDirectory root_{true};
};

TEST_F(ColdTable, ThePageCacheNeedsNoPrefetch) {
    const int found = look_up()[Presence::kFound];
    EXPECT_TRUE(found == 100 || (ROCKSDB_MAJOR >= 8 && found > 0)) << found;
}

TEST_F(ColdTable, ADamagedBlockIsLeftToThePrefetch) {
    ASSERT_EQ(::pwrite(fd, "damage", 6, 100), 6);
    auto counts = look_up();
    EXPECT_GT(counts[Presence::kWouldBlock], 0);
    EXPECT_EQ(counts[Presence::kWouldBlock] + counts[Presence::kFound], 100);
}

}  // namespace
}  // namespace distkv::rocks_engine
