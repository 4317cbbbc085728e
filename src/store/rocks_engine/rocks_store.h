// A RocksDB database with our settings; internal to this module. Work that runs off the reactor
// shares ownership, so the database outlives an engine whose task was cancelled meanwhile.
#pragma once

#include <atomic>
#include <mutex>

#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/listener.h>
#include <rocksdb/slice_transform.h>

#include "rocks_engine/rocks_engine.h"
#include "rocks_engine/table_files.h"
#include "rocks_engine/watched_cache.h"

namespace distkv::rocks_engine {

// kFull for no space, kCorrupt, kRetry for a stall or a held lock, else kUnknown.
Error to_error(const rocksdb::Status& status);
inline Result<void> to_result(const rocksdb::Status& status) {
    return status.ok() ? Result<void>() : std::unexpected(to_error(status));
}

// Returns our settings, with that block cache. A null `env` means the default one.
rocksdb::Options settings(const RocksOptions& options, std::shared_ptr<rocksdb::Cache> cache,
                          rocksdb::Env* env);
std::shared_ptr<rocksdb::Cache> make_cache(const RocksOptions& options);

// A damaged file can make a library throw while it parses text. This turns that into kCorrupt.
template <class Work>
auto without_exceptions(Work work) -> decltype(work()) {
    try {
        return work();
    } catch (const std::exception& thrown) {
        return fail(Errc::kCorrupt,
                    std::string("RocksDB could not read its files: ") + thrown.what());
    }
}

// Fails if the directory has database files but no CURRENT file, which says which of them count.
// RocksDB would start a new database and delete them.
Result<void> check_current_is_there(const std::string& directory);

// Receives events from RocksDB's threads.
class Watcher : public rocksdb::EventListener {
public:
    void OnFlushCompleted(rocksdb::DB* db, const rocksdb::FlushJobInfo& info) override;
    void OnCompactionCompleted(rocksdb::DB* db, const rocksdb::CompactionJobInfo& info) override;
    void OnBackgroundError(rocksdb::BackgroundErrorReason reason, rocksdb::Status* status) override;
    void OnErrorRecoveryBegin(rocksdb::BackgroundErrorReason reason, rocksdb::Status error,
                              bool* auto_recovery) override;

    // Notes that everything up to this sequence is durable.
    void raise_durable(std::uint64_t sequence);
    [[nodiscard]] std::uint64_t durable() const { return durable_.load(); }
    [[nodiscard]] std::uint64_t compactions() const { return compactions_.load(); }

    // Returns the background error that has not been recovered from, if any.
    [[nodiscard]] std::optional<Error> trouble() const;
    void clear_trouble();

    // Counts completed flushes and background errors. A thread can wait for the next one.
    [[nodiscard]] const std::atomic<std::uint32_t>& news() const { return news_; }

private:
    std::atomic<std::uint64_t> durable_ = 0;
    std::atomic<std::uint64_t> compactions_ = 0;
    std::atomic<std::uint32_t> news_ = 0;
    std::atomic<bool> troubled_ = false;  // So that the usual case takes no lock.
    mutable std::mutex mutex_;
    std::optional<Error> trouble_;
};

// The pointers are constant, the database behind them is not; it does its own locking.
class Store {
public:
    // Blocks the calling thread.
    static Result<std::shared_ptr<const Store>> open(const RocksOptions& options,
                                                     rocksdb::Env* env);
    Store(const RocksOptions& options, const rocksdb::Env& env);  // For open().
    ~Store();
    Store(const Store&) = delete;
    Store& operator=(const Store&) = delete;

    [[nodiscard]] rocksdb::DB& db() const { return *db_; }
    [[nodiscard]] Watcher& watcher() const { return *watcher_; }
    [[nodiscard]] WatchedCache& cache() const { return *cache_; }
    [[nodiscard]] TableFiles& files() const { return *files_; }

    // Each of these blocks the calling thread.
    [[nodiscard]] Result<void> flush(std::uint64_t applied) const;
    [[nodiscard]] Result<void> compact(const storage::Range& range) const;
    [[nodiscard]] Result<std::uint64_t> disk_bytes(const storage::Range& range) const;

private:
    [[nodiscard]] bool has_room() const;
    [[nodiscard]] Result<void> wait_until_flushed(std::uint64_t applied) const;

    std::shared_ptr<TableFiles> files_;
    std::unique_ptr<rocksdb::Env> env_;
    std::shared_ptr<WatchedCache> cache_;
    std::shared_ptr<Watcher> watcher_ = std::make_shared<Watcher>();
    std::unique_ptr<rocksdb::DB> db_;  // Null only inside open().
    mutable std::mutex flushing_;
};

using StoreRef = std::shared_ptr<const Store>;

// For tests, which bring an Env that fails.
Task<Result<std::unique_ptr<storage::BulkEngine>>> open_on(World& world, RocksOptions options,
                                                           rocksdb::Env* env);

// ---- RocksDB's own log

// RocksDB's warnings and errors, in the file LOG of its directory.
//
// RocksDB's own logger fails an assertion if it writes again after a failed write, and Debian
// builds it with assertions. So a full disk ended the process. This one drops what it cannot write.
std::shared_ptr<rocksdb::Logger> make_info_log(const std::string& directory);

// ---- Filters

// Filters that know the parts of keys (storage/version_key.h), not only rows. A lookup of a new key
// or element ends at the filters, and searches no memtable and no file.

// Rows that belong to no part are in no such filter.
class PartOfRow : public rocksdb::SliceTransform {
public:
    // Files store this name, so its meaning must never change. Files with another name are searched
    // without their filters.
    [[nodiscard]] const char* Name() const override { return "distkv.PartOfRow"; }
    [[nodiscard]] bool InDomain(const rocksdb::Slice& row) const override;
    [[nodiscard]] rocksdb::Slice Transform(const rocksdb::Slice& row) const override;
};

// Whether an iterator over [from, until) may use the filters.
bool may_be_filtered(ByteView from, ByteView until);

}  // namespace distkv::rocks_engine
