// An engine that keeps everything in memory, and what was flushed in two files on the world's disk.
// The simulator uses it, and small databases may.
//
//     <directory>/image          all entries at one sequence; replaced as a whole
//     <directory>/journal-<g>    the batches since image number g (0: since the beginning)
//     <directory>/image-<g>.new  an image that is being written
//
// flush() appends to the journal and syncs. When the journal has outgrown the image, or can no
// longer be trusted (a write or a sync failed, or was cancelled half-way; an earlier life of the
// program wrote it), it writes a new image instead and begins a new journal. Nothing becomes
// durable between flushes.
//
// At open a tail that was never acknowledged is cut; damage to what was acknowledged is kCorrupt,
// and the detail names file and offset (memory_journal.h tells how the two are told apart).
//
// If asked to, it answers "would block" and stalls at random, so that every simulated run tests the
// paths for a slow disk.
#pragma once

#include "base/rng.h"
#include "memory_engine/memory_table.h"
#include "memory_engine/warm_ranges.h"
#include "storage/engine.h"
#include "world/disk.h"
#include "world/scope.h"
#include "world/signal.h"
#include "world/world.h"

namespace distkv::memory_engine {

using storage::Cursor;
using storage::Engine;
using storage::EngineStats;
using storage::First;
using storage::Lookup;
using storage::Presence;
using storage::Range;
using storage::Sequence;
using storage::Snapshot;

struct MemoryEngineOptions {
    std::string directory = "engine";  // Below the world's data directory.

    // How often a lookup that nothing prefetched would block, and apply() stalls.
    std::uint32_t would_block_ppm = 0;
    std::uint32_t stall_ppm = 0;

    // Mean time between automatic flushes, like those of RocksDB's full memtables. Zero: never.
    Duration flush_every{};

    // A smaller journal is not worth an image.
    std::size_t journal_bytes_min = std::size_t{64} << 10;
};

class MemoryEngine : public storage::BulkEngine {
public:
    static Task<Result<std::unique_ptr<MemoryEngine>>> open(World& world,
                                                            MemoryEngineOptions options);
    ~MemoryEngine() override;

    Result<Lookup> get(ByteView key, const Snapshot* at) override;
    Result<First> first(ByteView from, ByteView until) override;
    Result<std::unique_ptr<Cursor>> cursor(Range range, const Snapshot* at) override;
    std::unique_ptr<Snapshot> snapshot() override;
    Task<Result<void>> prefetch(std::vector<Bytes> keys, const Snapshot* at) override;
    Task<Result<void>> prefetch_ranges(std::vector<Range> ranges, std::size_t bytes_max,
                                       const Snapshot* at) override;
    Result<Sequence> apply(const Batch& batch) override;
    Task<Result<Sequence>> apply_off_reactor(MakeChanges make) override;
    Task<Result<void>> flush() override;
    [[nodiscard]] Sequence durable() const override { return {durable_}; }
    Task<Result<void>> compact(Range range) override;  // Writes a new image.
    // `directory` is below the world's data directory.
    [[nodiscard]] EngineStats stats() const override;
    Task<Result<std::uint64_t>> disk_bytes(Range range) override;

    // For tests: versions that are kept, newest ones included.
    [[nodiscard]] std::size_t versions() const { return table_.versions(); }

private:
    friend class MemoryCursor;
    friend class MemoryEngineOpening;
    class Writing;

    struct Pending {
        std::uint64_t sequence;
        Bytes record;
    };

    MemoryEngine(World& world, MemoryEngineOptions options);

    [[nodiscard]] std::uint64_t sequence_of(const Snapshot* at) const;
    [[nodiscard]] bool would_block();
    std::size_t warm(Range range, std::size_t bytes_max, const MemoryTable::Pin& pin);
    [[nodiscard]] std::string path(const std::string& name) const;
    [[nodiscard]] std::string journal_path() const;

    Task<void> flush_now_and_then();
    Task<void> wait_until_idle();
    Task<Result<void>> append_to_journal();
    Task<Result<void>> append_and_sync(Bytes data);
    Task<Result<void>> begin_journal();
    Task<Result<void>> replace_image();
    Task<Result<std::uint64_t>> write_image(std::string file_path, std::uint64_t generation);
    void now_durable(std::uint64_t sequence);

    World& world_;
    MemoryEngineOptions options_;
    base::Rng rng_;
    MemoryTable table_;
    WarmRanges warm_;
    std::deque<Pending> pending_;  // Applied and not durable, as journal records.
    std::size_t pending_bytes_ = 0;
    std::uint64_t durable_ = 0;

    std::uint64_t generation_ = 0;  // The number of the current image.
    std::uint64_t generation_tried_ = 0;
    std::uint64_t image_bytes_ = 0;
    std::uint64_t images_written_ = 0;
    std::unique_ptr<world::File> journal_;  // Null until the first flush after an image.
    std::uint64_t journal_bytes_ = 0;       // Counts whole records only.
    bool journal_trusted_ = true;

    bool writing_ = false;
    world::Signal idle_;
    world::Scope tasks_;  // Declared last, so its tasks end before the members they use.
};

}  // namespace distkv::memory_engine
