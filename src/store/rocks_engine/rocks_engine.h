// The engine on RocksDB. An engine has one reactor and one database with one column family, so a
// flush persists a prefix of the batches. RocksDB's write-ahead log is off: the node's log serves.
//
// Work that may block (opening, flushing, prefetching, compacting) runs off the reactor. Work on
// the reactor reads only memory (the memtables, the block cache and, for first(), the page cache),
// and never waits for a stall.
//
// After a background error (no space, a failing disk), apply() and flush() return kFull or kUnknown
// until a flush() succeeds. Once an apply() was refused, the engine retries flushes by itself.
//
// Chosen settings, with figures: docs/decisions/0005-rocksdb-settings.md.
#pragma once

#include "storage/engine.h"
#include "world/task.h"
#include "world/world.h"

namespace distkv::rocks_engine {

// See docs/operate/compaction.md. A store may be opened with either, whatever it had before.
enum class Compaction : std::uint8_t { kLeveled, kTiered };

struct RocksOptions {
    std::string directory;  // Absolute. Created if its parent exists.

    // The cache for data, index and filter blocks. Nothing else from the disk stays in memory.
    std::size_t cache_bytes = std::size_t{256} << 20;

    // A memtable is written to the disk when it has grown to this; writes stall when
    // kMemtablesMax of them wait for that.
    std::size_t memtable_bytes = std::size_t{64} << 20;

    int background_threads = 2;  // For flushes and compactions; shared by the process's engines.
    int stores = 1;              // The process gets that many times as many threads.

    Compaction compaction = Compaction::kLeveled;
};

inline constexpr int kMemtablesMax = 4;
inline constexpr std::size_t kCacheBytesMin = base::limits::kBlockCacheBytesMin;

// Opens the database, or creates a new one. kCorrupt: damaged; verify() says more. kInvalid: the
// options are wrong. kRetry: another process (or an engine not yet gone) has it open.
Task<Result<std::unique_ptr<storage::BulkEngine>>> open(World& world, RocksOptions options);

// The functions below read a database that no engine has open. They block, and change nothing.

// Returns one sentence for each problem, naming the file; none if every checksum is right.
std::vector<std::string> verify(const std::string& directory);

// Visits every entry in key order. kCorrupt: it stopped at damage.
Result<void> for_each_entry(const std::string& directory,
                            const std::function<void(ByteView key, ByteView value)>& each);

// Returns a description for people: files, levels, sizes, sequence numbers.
Result<std::string> describe(const std::string& directory);

}  // namespace distkv::rocks_engine
