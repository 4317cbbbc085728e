#include <fstream>
#include <sstream>

#include <gtest/gtest.h>

#include "rocks_engine/rocks_store.h"
#include "rocks_engine/rocks_stores_test.h"

namespace distkv::rocks_engine {
namespace {

TEST(InfoLog, KeepsWarningsAndNothingLess) {
    const TemporaryDirectory root;
    const auto log = make_info_log(root.path());
    rocksdb::Info(log, "all is well");
    rocksdb::Warn(log, "%d files wait", 7);
    std::ostringstream logged;
    logged << std::ifstream(root.path() + "/LOG").rdbuf();
    EXPECT_TRUE(logged.str().ends_with("7 files wait\n")) << logged.str();
    EXPECT_FALSE(logged.str().contains("all is well"));
}

// RocksDB's own logger failed an assertion here.
TEST(InfoLog, OpeningOnAFullDiskIsRefusedAndLosesNothing) {
    const TemporaryDirectory root;
    const RocksOptions options = small_options(root.path() + "/store");
    on_one_node([&](World& world) -> Task<void> {
        const auto engine = (co_await open(world, options)).value();
        storage::Batch batch;
        batch.put("a", "1");
        EXPECT_TRUE(engine->apply(batch));
        EXPECT_TRUE(co_await engine->flush());
    });
    // Files can be made, but nothing can be written to them.
    const auto env = env_with({.append = [](auto&, auto) { return false; }});
    on_one_node([&](World& world) -> Task<void> {
        const auto opened = co_await open_on(world, options, env.get());
        EXPECT_TRUE(!opened && opened.error().code == Errc::kFull);
    });
    std::string rows;
    EXPECT_TRUE(for_each_entry(options.directory,
                               [&](auto name, auto value) { rows.append(name).append(value); }));
    EXPECT_EQ(rows, "a1");
}

}  // namespace
}  // namespace distkv::rocks_engine
