// An ordered map from bytes to bytes that keeps what was flushed: the layer below the versioned
// store. It has two implementations: RocksDB (rocks_engine), and memory (memory_engine), which
// the simulator uses. A node puts a third in front of either, which writes late and sorted
// (write_buffer). One conformance suite holds all three to the promises below.
//
//   * apply() is atomic, takes effect at once, and is durable after a flush: a crash goes back to
//     some prefix of the batches, at least to that of the last flush that was acknowledged. There
//     is no log of its own. To know which prefix it was, a caller writes a mark into each batch
//     (the applied log index) and reads it back after the start.
//   * Nothing called directly waits. What would need the disk answers "would block"; the caller
//     lets prefetch() bring it into memory, off the reactor, and asks again. It may have been
//     dropped again by then, so a caller asks in a loop with a bound.
//   * Keys are ordered as unsigned bytes. Any bytes are a valid key, even empty ones.
//
// One engine belongs to one reactor. Snapshots and cursors must be gone before their engine.
//
// Errors: kRetry: writes are stalled, nothing happened, try again later; kFull: no space, nothing
// happened; kCorrupt: damaged on the disk, the detail names what; kUnknown from flush(): nothing is
// known about what is durable beyond durable().
#pragma once

#include <concepts>

#include "world/task.h"

namespace distkv::storage {

// Changes that take effect together or not at all, in the order in which they were added: a later
// one wins. A batch copies what it is given into one run of bytes.
class FoldedRows;

class Batch {
public:
    enum class Kind : std::uint8_t { kPut, kRemove, kRemoveRange };
    struct Change {
        Kind kind;
        ByteView key;
        ByteView value;  // For kRemoveRange: the first key that stays.
    };

    // It stands in the batch as the removal of an empty range.
    struct Folded {
        std::size_t place;
        std::shared_ptr<const FoldedRows> rows;
    };

    // Changes with more rows than this may come folded. Take it from Engine::rows_at_once().
    void set_rows_at_once(std::size_t rows) { rows_at_once_ = rows; }
    [[nodiscard]] std::size_t rows_at_once() const { return rows_at_once_; }
    void add_folded(std::shared_ptr<const FoldedRows> rows);
    [[nodiscard]] const std::vector<Folded>& folded() const { return folded_; }

    void put(ByteView key, ByteView value) { add({Kind::kPut, key, value}); }
    void remove(ByteView key) { add({Kind::kRemove, key, {}}); }

    // Removes every key k with from <= k < until, by unsigned bytes; none if until <= from.
    void remove_range(ByteView from, ByteView until) { add({Kind::kRemoveRange, from, until}); }
    void add(const Change& change);

    // As add(), but `write_key` appends the key to the batch's own bytes. That saves a buffer.
    void add(Kind kind, std::invocable<base::Encoder&> auto write_key, ByteView value) {
        const std::size_t before = bytes();
        write_key(bytes_);
        sizes_.push_back({kind, bytes() - before, value.size()});
        bytes_.raw(value);
    }

    // Calls `take` with each change. Its views point into `copy`, which must equal all_bytes().
    [[nodiscard]] ByteView all_bytes() const { return bytes_.view(); }
    void for_each(ByteView copy, std::invocable<Change> auto take) const {
        const char* at = copy.data();
        for (const Sizes& sizes : sizes_) {
            take(Change{sizes.kind, {at, sizes.key}, {at + sizes.key, sizes.value}});
            at += sizes.key + sizes.value;
        }
    }

    // The views are valid until the batch changes or moves. Nothing must be folded.
    [[nodiscard]] std::vector<Change> changes() const;
    [[nodiscard]] std::size_t size() const { return sizes_.size(); }
    [[nodiscard]] std::size_t bytes() const { return all_bytes().size(); }
    [[nodiscard]] bool empty() const { return sizes_.empty(); }
    // Keeps its memory, unless its bytes were many.
    void clear() {
        sizes_.clear();
        folded_.clear();
        bytes_.clear();
    }

private:
    struct Sizes {
        Kind kind;
        std::size_t key;
        std::size_t value;
    };

    std::vector<Sizes> sizes_;
    base::Encoder bytes_;  // Key, value, key, value, ...
    std::vector<Folded> folded_;
    std::size_t rows_at_once_ = SIZE_MAX;
};

// Numbers the applied batches, from an arbitrary start: a later batch has a greater number.
using Sequence = base::Id<struct SequenceTag>;

enum class Presence : std::uint8_t { kFound, kAbsent, kWouldBlock };

struct Lookup {
    Presence presence = Presence::kAbsent;
    Bytes value;
};

// The state at one moment, for as long as it lives.
class Snapshot {
public:
    Snapshot() = default;
    virtual ~Snapshot() = default;
    Snapshot(const Snapshot&) = delete;
    Snapshot& operator=(const Snapshot&) = delete;
};

// The keys in [from, until). An empty `until` means the end of all keys.
struct Range {
    Bytes from;
    Bytes until;
};

// Walks a range of one unchanging state in ascending order. After kWouldBlock or an error its
// position is undefined: seek() again.
class Cursor {
public:
    enum class SeekResult : std::uint8_t { kAtKey, kEnd, kWouldBlock };

    Cursor() = default;
    virtual ~Cursor() = default;
    Cursor(const Cursor&) = delete;
    Cursor& operator=(const Cursor&) = delete;

    // Moves to the first key that is not below `key`.
    virtual Result<SeekResult> seek(ByteView key) = 0;
    virtual Result<SeekResult> next() = 0;

    // Valid until the cursor moves.
    [[nodiscard]] virtual ByteView key() const = 0;
    [[nodiscard]] virtual ByteView value() const = 0;
};

// What first() found. The views are valid until the engine is called again.
struct First {
    Presence presence = Presence::kAbsent;
    ByteView key;
    ByteView value;
};

struct EngineStats {
    std::uint64_t keys_estimated = 0;
    std::uint64_t disk_bytes = 0;
    std::uint64_t memory_bytes = 0;  // Unflushed.
    std::uint64_t cache_bytes = 0;
    std::uint64_t compactions = 0;
};

inline constexpr std::size_t kPrefetchBytesMax = std::size_t{16} << 20;

class Engine {
public:
    Engine() = default;
    virtual ~Engine() = default;
    Engine(const Engine&) = delete;
    Engine& operator=(const Engine&) = delete;

    // A null `at` means the newest state.
    virtual Result<Lookup> get(ByteView key, const Snapshot* at) = 0;

    // The first entry of the range in the newest state: cheaper than a cursor that is asked once.
    // An empty `until` is not allowed.
    virtual Result<First> first(ByteView from, ByteView until) = 0;
    virtual Result<std::unique_ptr<Cursor>> cursor(Range range, const Snapshot* at) = 0;
    virtual std::unique_ptr<Snapshot> snapshot() = 0;

    // These bring rows of the state `at` into memory, as far as there is room: the rows that get()
    // of these keys, first() of a range, or a cursor over the first `bytes_max` bytes of a range
    // will look at, and at least enough to reach the first key. (The state matters: an old version
    // lies elsewhere than the newest, and a cursor over an old state may have to pass any number of
    // newer keys.) The snapshot may be destroyed before the task ends. Without a snapshot, make a
    // new cursor afterwards: the rows may have moved, even if nothing was applied.
    //
    // Ranges are taken in order, as many as fit into kPrefetchBytesMax. So a caller that asks in a
    // loop makes progress with each turn.
    virtual Task<Result<void>> prefetch(std::vector<Bytes> keys, const Snapshot* at) = 0;
    virtual Task<Result<void>> prefetch_ranges(std::vector<Range> ranges, std::size_t bytes_max,
                                               const Snapshot* at) = 0;

    virtual Result<Sequence> apply(const Batch& batch) = 0;
    // A batch may bring more rows than this folded (change_set.h).
    [[nodiscard]] virtual std::size_t rows_at_once() const { return SIZE_MAX; }

    // Makes durable what was applied before the call.
    virtual Task<Result<void>> flush() = 0;

    // All batches up to this one are durable. It also grows without flush(). Cheap to poll.
    [[nodiscard]] virtual Sequence durable() const = 0;

    // Rewrites the range to free the space of removed rows.
    virtual Task<Result<void>> compact(Range range) = 0;

    [[nodiscard]] virtual EngineStats stats() const = 0;

    // Roughly what the range takes on the disk. What is not flushed yet may count for nothing.
    virtual Task<Result<std::uint64_t>> disk_bytes(Range range) = 0;
};

// An engine that can stand behind the one that writes late.
class BulkEngine : public Engine {
public:
    // As apply(), for many changes, best in the order of their keys. `make` is called off the
    // reactor, and owns the bytes that it names. The changes take effect at some moment before the
    // answer. Nothing else may be applied meanwhile.
    using MakeChanges = std::function<std::vector<Batch::Change>()>;
    virtual Task<Result<Sequence>> apply_off_reactor(MakeChanges make) = 0;
};

}  // namespace distkv::storage
