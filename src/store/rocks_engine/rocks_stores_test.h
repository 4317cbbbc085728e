// What the tests of this module share: temporary directories, a simulated machine whose engine is
// on the real disk, and the conformance suite's view of it.
#pragma once

#include <filesystem>

#include <gtest/gtest.h>
#include <rocksdb/env.h>
#include <rocksdb/file_system.h>

#include "rocks_engine/rocks_store.h"
#include "sim/one_node.h"
#include "storage/engine_conformance_test.h"
#include "write_buffer/buffered_engine.h"

namespace distkv::rocks_engine {

class TemporaryDirectory {
public:
    // Uses memory if possible. A killed process loses nothing that the kernel has, so a disk would
    // only be slower. But files in memory refuse all reads that must not wait (table_files.h).
    TemporaryDirectory() : TemporaryDirectory(false) {}
    explicit TemporaryDirectory(bool is_on_disk)
        : path_((!is_on_disk && std::filesystem::is_directory("/dev/shm") ? "/dev/shm/"
                                                                          : testing::TempDir()) +
                std::string("rocks-XXXXXX")) {
        EXPECT_NE(mkdtemp(path_.data()), nullptr);
    }
    ~TemporaryDirectory() {
        std::error_code error;
        std::filesystem::remove_all(path_, error);
    }
    TemporaryDirectory(const TemporaryDirectory&) = delete;
    TemporaryDirectory& operator=(const TemporaryDirectory&) = delete;

    [[nodiscard]] const std::string& path() const { return path_; }

private:
    std::string path_;
};

// Small memtables, so that much is written to the disk.
inline RocksOptions small_options(std::string directory) {
    return {.directory = std::move(directory),
            .cache_bytes = kCacheBytesMin,
            .memtable_bytes = std::size_t{64} << 10,
            .background_threads = 2};
}

class RocksStores : public storage::conformance::Stores {
public:
    // Two seeds in three write late, as a node does. Odd seeds change the compaction at each start.
    RocksStores(std::string root, std::uint64_t seed, rocksdb::Env* env = nullptr)
        : root_(std::move(root)), seed_(seed), env_(env) {}

    Task<Result<std::unique_ptr<storage::Engine>>> open(World& world, std::string name) override {
        RocksOptions options = small_options(root_ + "/" + name);
        if (seed_ % 2 == 1 && ((seed_ / 2) + starts_[name]++) % 2 == 0) {
            options.compaction = Compaction::kTiered;
        }
        auto opened = co_await open_on(world, options, env_);
        if (!opened && opened.error().code == Errc::kRetry) {
            // A write of the previous engine still holds the store.
            co_await world.sleep_for(std::chrono::milliseconds(100));
            opened = co_await open_on(world, options, env_);
        }
        auto rocks = CO_TRY(std::move(opened));
        if (seed_ % 3 == 0) {
            co_return std::move(rocks);
        }
        const std::size_t bytes = std::size_t{1} << (8 + seed_ % 8);
        co_return write_buffer::add_write_buffer(world, std::move(rocks),
                                                 {.write_bytes = bytes, .bytes_max = 8 * bytes});
    }

private:
    std::string root_;
    std::uint64_t seed_;
    rocksdb::Env* env_;
    std::map<std::string, std::uint64_t> starts_;
};

// Asked before a file is made, and before each append. False means that the disk is full.
struct DiskHooks {
    std::function<bool()> create = [] { return true; };
    std::function<bool(rocksdb::FSWritableFile&, rocksdb::Slice)> append = [](auto&, auto) {
        return true;
    };
};

class HookedFileSystem : public rocksdb::FileSystemWrapper {
public:
    explicit HookedFileSystem(DiskHooks hooks)
        : FileSystemWrapper(rocksdb::FileSystem::Default()), hooks_(std::move(hooks)) {}

    const char* Name() const override { return "HookedFileSystem"; }
    rocksdb::IOStatus NewWritableFile(const std::string& name, const rocksdb::FileOptions& options,
                                      std::unique_ptr<rocksdb::FSWritableFile>* result,
                                      rocksdb::IODebugContext* context) override {
        const auto status = hooks_.create()
                                ? FileSystemWrapper::NewWritableFile(name, options, result, context)
                                : full();
        if (status.ok()) {
            *result = std::make_unique<File>(std::move(*result), hooks_);
        }
        return status;
    }

private:
    struct File : rocksdb::FSWritableFileOwnerWrapper {
        File(std::unique_ptr<rocksdb::FSWritableFile> file, const DiskHooks& its)
            : FSWritableFileOwnerWrapper(std::move(file)), hooks(its) {}

        rocksdb::IOStatus Append(const rocksdb::Slice& data, const rocksdb::IOOptions& options,
                                 rocksdb::IODebugContext* context) override {
            return hooks.append(*target(), data) ? target()->Append(data, options, context)
                                                 : full();
        }
        rocksdb::IOStatus Append(const rocksdb::Slice& data, const rocksdb::IOOptions& options,
                                 const rocksdb::DataVerificationInfo& /*verification*/,
                                 rocksdb::IODebugContext* context) override {
            return Append(data, options, context);
        }

        const DiskHooks& hooks;
    };

    static rocksdb::IOStatus full() {
        return rocksdb::IOStatus::NoSpace("the test's disk is full");
    }

    DiskHooks hooks_;
};

inline std::unique_ptr<rocksdb::Env> env_with(DiskHooks hooks) {
    return rocksdb::NewCompositeEnv(std::make_shared<HookedFileSystem>(std::move(hooks)));
}

// Runs `program` once in simulated time, where off-reactor calls run inline.
inline void on_one_node(const sim::Program& program) {
    EXPECT_TRUE(sim::run_on_one_node(program));
}

}  // namespace distkv::rocks_engine
