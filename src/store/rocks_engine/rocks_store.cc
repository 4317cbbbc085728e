#include "rocks_engine/rocks_store.h"

#include <cstdarg>
#include <cstdio>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <iomanip>
#include <system_error>

#include <rocksdb/convenience.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/table.h>

#include "rocks_engine/memtable.h"
#include "storage/version_key.h"

namespace distkv::rocks_engine {

Error to_error(const rocksdb::Status& status) {
    std::string text = status.ToString();
    if (status.IsNoSpace()) {
        return {Errc::kFull, std::move(text)};
    }
    if (status.IsCorruption()) {
        return {Errc::kCorrupt, std::move(text)};
    }
    if (status.IsIncomplete() || status.IsBusy() || status.IsTryAgain()) {
        return {Errc::kRetry, std::move(text)};
    }
    if (status.IsInvalidArgument()) {
        return {Errc::kInvalid, std::move(text)};
    }
    return {Errc::kUnknown, std::move(text)};
}

// One cache shard: a block of the largest value must fit into it, and only one reactor uses it.
std::shared_ptr<rocksdb::Cache> make_cache(const RocksOptions& options) {
    return rocksdb::NewLRUCache(options.cache_bytes, 0);
}

namespace {

// A background error is not the caller's fault, and its outcome is unknown.
Error background_error(const rocksdb::Status& status) {
    Error error = to_error(status);
    if (error.code == Errc::kRetry || error.code == Errc::kInvalid) {
        error.code = Errc::kUnknown;
    }
    return error;
}

}  // namespace

// The manifest names the first and the last key of each file that has existed since it began. Above
// this size the next change begins another one, so compact() can get rid of those keys.
constexpr std::uint64_t kManifestBytesMax = 4096;

rocksdb::Options settings(const RocksOptions& options, std::shared_ptr<rocksdb::Cache> cache,
                          rocksdb::Env* env) {
    rocksdb::Options chosen;
    if (env != nullptr) {
        chosen.env = env;
    }
    chosen.create_if_missing = true;
    chosen.write_buffer_size = options.memtable_bytes;
    chosen.max_write_buffer_number = kMemtablesMax;
    chosen.memtable_factory = make_memtables();
    chosen.memtable_prefix_bloom_size_ratio = 0.02;
    chosen.allow_concurrent_memtable_write = false;
    chosen.max_background_jobs = options.background_threads;
    for (const auto pool : {rocksdb::Env::Priority::LOW, rocksdb::Env::Priority::HIGH}) {
        chosen.env->IncBackgroundThreadsIfNeeded(options.stores * options.background_threads / 2,
                                                 pool);
    }
    // RocksDB must not retry by itself; see Store::flush().
    chosen.max_bgerror_resume_count = 0;
    // Unflushed data is in the node's log, so shutdown need not wait for a flush.
    chosen.avoid_flush_during_shutdown = true;
    const bool is_tiered = options.compaction == Compaction::kTiered;
    chosen.compaction_style =
        is_tiered ? rocksdb::kCompactionStyleUniversal : rocksdb::kCompactionStyleLevel;
    chosen.level_compaction_dynamic_level_bytes = !is_tiered;
    // Half the default: all runs are merged once the newer ones are as large as the oldest.
    chosen.compaction_options_universal.max_size_amplification_percent = 100;
    // Twice the default. Adding or removing a partition flushes everything, and each such file
    // would bring the next compaction nearer, which rewrites the level below.
    chosen.level0_file_num_compaction_trigger = 8;
    // A lookup or a compaction holds a block of each file in level 0, and a block may have 16 MiB.
    // So a store with little memory stalls at fewer files than the defaults of 20 and 36.
    const int files_max =
        static_cast<int>(std::clamp<std::size_t>(options.cache_bytes >> 22, 12, 36));
    chosen.level0_slowdown_writes_trigger = std::min(20, files_max - 2);
    chosen.level0_stop_writes_trigger = files_max;
    chosen.max_bytes_for_level_base = 8 * options.memtable_bytes;
    // For level 0 and the levels in use below it; the last holds for all deeper ones. The upper
    // levels are rewritten all the time, even if they are the bottom of a small store.
    chosen.compression_per_level = {rocksdb::kLZ4Compression, rocksdb::kLZ4Compression,
                                    rocksdb::kLZ4Compression, rocksdb::kZSTD};
    if (is_tiered) {  // Its runs fill the deepest levels first, however small the store is.
        chosen.compression_per_level = {rocksdb::kLZ4Compression};
    }
    chosen.bytes_per_sync = 1 << 20;
    // All files stay open: a lookup must never have to open one.
    chosen.max_open_files = -1;
    chosen.max_manifest_file_size = kManifestBytesMax;
    rocksdb::BlockBasedTableOptions table;
    table.block_cache = std::move(cache);
    table.cache_index_and_filter_blocks = true;
    table.cache_index_and_filter_blocks_with_high_priority = true;
    table.pin_l0_filter_and_index_blocks_in_cache = true;
    table.filter_policy.reset(rocksdb::NewBloomFilterPolicy(10));
    chosen.prefix_extractor = std::make_shared<PartOfRow>();
    table.block_size = 8 << 10;
    table.format_version = 5;
    table.checksum = rocksdb::kXXH3;  // Debian's build has CRC32C in software only.
    chosen.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
    return chosen;
}

std::string manifest_of(rocksdb::DB& db) {
    std::string name;
    static_cast<void>(rocksdb::ReadFileToString(db.GetEnv(), db.GetName() + "/CURRENT", &name));
    return name;
}

// Undoes one DisableFileDeletions. Before version 9, RocksDB would undo those of all callers unless
// it is told not to.
rocksdb::Status allow_deletions(rocksdb::DB& db) {
#if ROCKSDB_MAJOR >= 9
    return db.EnableFileDeletions();
#else
    return db.EnableFileDeletions(/*force=*/false);
#endif
}

// RocksDB has no call for this. Setting an option, even to the value that it has, adds a record to
// the manifest. Allowing deletions removes the old file.
Result<void> begin_manifest(rocksdb::DB& db) {
    const std::string before = manifest_of(db);
    for (std::uint64_t n = 0; n < kManifestBytesMax && manifest_of(db) == before; ++n) {
        TRY(to_result(db.SetOptions({{"disable_auto_compactions", "false"}})));
    }
    const bool is_gone =
        manifest_of(db) != before && db.DisableFileDeletions().ok() && allow_deletions(db).ok();
    return is_gone ? Result<void>() : fail(Errc::kRetry, "the store has kept its old manifest");
}

// RocksDB does not sync its directory after it has deleted a file, since it would delete the file
// again at its next start. But a pin relies on the old rows being gone, even after a power cut.
Result<void> sync_deletions(rocksdb::DB& db) {
    std::unique_ptr<rocksdb::Directory> directory;
    rocksdb::Status status = db.GetEnv()->NewDirectory(db.GetName(), &directory);
    if (status.ok()) {
        status = directory->Fsync();
    }
    return to_result(status);
}

Result<void> check_current_is_there(const std::string& directory) {
    std::error_code error;
    if (std::filesystem::exists(directory + "/CURRENT", error)) {
        return {};
    }
    for (std::filesystem::directory_iterator it(directory, error), end; !error && it != end;
         it.increment(error)) {
        const std::string name = it->path().filename().string();
        if (name.ends_with(".sst") || name.starts_with("MANIFEST-")) {
            return fail(Errc::kCorrupt,
                        "{}/CURRENT is missing, though {} is there: it says which files count",
                        directory, name);
        }
    }
    return {};
}

// ---- Events from RocksDB's threads

void Watcher::raise_durable(std::uint64_t sequence) {
    std::uint64_t known = durable_.load();
    while (known < sequence && !durable_.compare_exchange_weak(known, sequence)) {
    }
}

void Watcher::OnFlushCompleted(rocksdb::DB*, const rocksdb::FlushJobInfo& info) {
    raise_durable(info.largest_seqno);
    ++news_;
    news_.notify_all();
}

void Watcher::OnCompactionCompleted(rocksdb::DB*, const rocksdb::CompactionJobInfo&) {
    ++compactions_;
}

void Watcher::OnBackgroundError(rocksdb::BackgroundErrorReason, rocksdb::Status* status) {
    const std::lock_guard lock(mutex_);
    trouble_ = background_error(*status);
    troubled_ = true;
    ++news_;
    news_.notify_all();
}

// RocksDB would look for free space every five seconds, and refuse to resume meanwhile.
void Watcher::OnErrorRecoveryBegin(rocksdb::BackgroundErrorReason, rocksdb::Status,
                                   bool* auto_recovery) {
    *auto_recovery = false;
}

std::optional<Error> Watcher::trouble() const {
    if (!troubled_) {
        return std::nullopt;
    }
    const std::lock_guard lock(mutex_);
    return trouble_;
}

void Watcher::clear_trouble() {
    const std::lock_guard lock(mutex_);
    trouble_.reset();
    troubled_ = false;
}

// ---- the database

Store::Store(const RocksOptions& options, const rocksdb::Env& env)
    : files_(std::make_shared<TableFiles>(env.GetFileSystem())),
      env_(rocksdb::NewCompositeEnv(files_)),
      cache_(std::make_shared<WatchedCache>(make_cache(options))) {}

Result<StoreRef> Store::open(const RocksOptions& options, rocksdb::Env* env) {
    TRY(check_current_is_there(options.directory));
    auto store = std::make_shared<Store>(options, env != nullptr ? *env : *rocksdb::Env::Default());
    rocksdb::Options chosen = settings(options, store->cache_, store->env_.get());
    chosen.info_log = make_info_log(options.directory);
    chosen.listeners.push_back(store->watcher_);
    rocksdb::DB* opened = nullptr;
    const rocksdb::Status status = rocksdb::DB::Open(chosen, options.directory, &opened);
    store->db_.reset(opened);
    if (!status.ok()) {
        Error error = to_error(status);
        if (status.IsIOError() && error.detail.contains("lock ")) {
            error.code = Errc::kRetry;
        } else if (error.code == Errc::kUnknown) {
            // Every file that is named must be there and be readable.
            error.code = Errc::kCorrupt;
        }
        error.detail = options.directory + ": " + error.detail;
        return std::unexpected(std::move(error));
    }
    store->watcher_->raise_durable(store->db_->GetLatestSequenceNumber());
    return store;
}

Store::~Store() {
    if (db_) {
        rocksdb::CancelAllBackgroundWork(db_.get(), true);
        static_cast<void>(db_->Close());
    }
}

// Whether the disk can take the memtables. Resume() flushes them, and hangs if there is no room.
bool Store::has_room() const {
    std::uint64_t bytes = 0;
    db_->GetIntProperty(rocksdb::DB::Properties::kCurSizeAllMemTables, &bytes);
    std::error_code error;
    const auto space = std::filesystem::space(db_->GetName(), error);
    return error || space.available > 2 * bytes + (std::uint64_t{16} << 20);
}

Result<void> Store::flush(std::uint64_t applied) const {
    const std::lock_guard alone(flushing_);
    rocksdb::FlushOptions how;
    how.wait = true;
    how.allow_write_stall = true;  // A stall waits for a flush, so the flush must not wait.
    rocksdb::Status status = db_->Flush(how);
    if (!status.ok() && has_room()) {
        // RocksDB stays stopped after an error, even once its cause is gone, until Resume().
        status = db_->Resume();
        if (status.ok()) {
            watcher_->clear_trouble();
            status = db_->Flush(how);
        }
    }
    if (!status.ok()) {
        return std::unexpected(background_error(status));
    }
    TRY(wait_until_flushed(applied));
    watcher_->clear_trouble();
    watcher_->raise_durable(applied);
    return {};
}

// After a Resume() that failed, Flush() may begin the work and report success without waiting.
Result<void> Store::wait_until_flushed(std::uint64_t applied) const {
    for (;;) {
        const std::uint32_t seen = watcher_->news().load();
        std::uint64_t waiting = 0;
        CHECK(db_->GetIntProperty(rocksdb::DB::Properties::kNumImmutableMemTable, &waiting));
        if (waiting == 0 || watcher_->durable() >= applied) {
            return {};
        }
        if (auto trouble = watcher_->trouble()) {
            return std::unexpected(*std::move(trouble));
        }
        watcher_->news().wait(seen);
    }
}

Result<void> Store::compact(const storage::Range& range) const {
    rocksdb::CompactRangeOptions how;
    how.exclusive_manual_compaction = false;
    how.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForceOptimized;
    how.allow_write_stall = true;
    const rocksdb::Slice from(range.from);
    const rocksdb::Slice until(range.until);
    TRY(to_result(db_->CompactRange(how, &from, range.until.empty() ? nullptr : &until)));
    TRY(begin_manifest(*db_));
    return sync_deletions(*db_);
}

Result<std::uint64_t> Store::disk_bytes(const storage::Range& range) const {
    const rocksdb::Range asked(range.from, range.until);
    std::uint64_t bytes = 0;
    const rocksdb::Status status =
        db_->GetApproximateSizes({.include_memtables = false, .include_files = true},
                                 db_->DefaultColumnFamily(), &asked, 1, &bytes);
    TRY(to_result(status));
    return bytes;
}

// ---- RocksDB's own log

namespace {

constexpr std::uintmax_t kInfoLogBytesMax = 4 << 20;  // Then it becomes LOG.old.
constexpr std::size_t kInfoLineBytesMax = 2048;

// Warnings are rare, so each one opens the file anew.
class InfoLog : public rocksdb::Logger {
public:
    explicit InfoLog(std::string path) : Logger(rocksdb::WARN_LEVEL), path_(std::move(path)) {}

    // The headers only repeat the file OPTIONS.
    void LogHeader(const char* /*format*/, va_list /*values*/) override {}

    using Logger::Logv;
    [[gnu::format(printf, 2, 0)]] void Logv(const char* format, va_list values) override {
        std::array<char, kInfoLineBytesMax> line{};
        static_cast<void>(std::vsnprintf(line.data(), line.size(), format, values));
        const std::time_t now = std::time(nullptr);
        std::tm utc{};
        gmtime_r(&now, &utc);
        const std::lock_guard alone(writing_);
        std::error_code error;
        if (std::filesystem::file_size(path_, error) > kInfoLogBytesMax && !error) {
            std::filesystem::rename(path_, path_ + ".old", error);
        }
        std::ofstream(path_, std::ios::app)
            << std::put_time(&utc, "%FT%TZ ") << line.data() << '\n';
    }

private:
    std::string path_;
    std::mutex writing_;
};

}  // namespace

std::shared_ptr<rocksdb::Logger> make_info_log(const std::string& directory) {
    return std::make_shared<InfoLog>(directory + "/LOG");
}

// ---- Filters

bool PartOfRow::InDomain(const rocksdb::Slice& row) const {
    return !storage::part_of(row.ToStringView()).empty();
}

rocksdb::Slice PartOfRow::Transform(const rocksdb::Slice& row) const {
    const ByteView part = storage::part_of(row.ToStringView());
    return {row.data(), part.empty() ? row.size() : part.size()};
}

bool may_be_filtered(ByteView from, ByteView until) {
    return storage::is_of_one_part(from, until) ||
           (MUTANT(engine_filters_too_much) && !storage::part_of(from).empty());
}

}  // namespace distkv::rocks_engine
