// Prefetching: reads that run off the reactor and may touch the disk, so that a later lookup finds
// its blocks in memory.
#pragma once

#include <atomic>

#include <rocksdb/options.h>

#include "rocks_engine/rocks_store.h"
#include "storage/engine.h"

namespace distkv::rocks_engine {

// A RocksDB snapshot, shared by its readers on and off the reactor.
class State {
public:
    explicit State(StoreRef store) : store_(std::move(store)), at_(store_->db().GetSnapshot()) {}
    ~State() { store_->db().ReleaseSnapshot(at_); }
    State(const State&) = delete;
    State& operator=(const State&) = delete;

    [[nodiscard]] const Store& store() const { return *store_; }
    [[nodiscard]] const rocksdb::Snapshot* at() const { return at_; }

private:
    StoreRef store_;
    const rocksdb::Snapshot* at_;
};
using StateRef = std::shared_ptr<const State>;

// An iterator may use filters only if it stays in one part. A prefetch must use the same options as
// its reader, because an iterator that uses filters visits different blocks.
rocksdb::ReadOptions walking(bool in_one_part);

// Keeps blocks in memory for as long as it is held.
struct Pins {
    std::shared_ptr<const void> blocks;
    std::size_t bytes = 0;  // Of the rows that were visited.
};

// Counts the bytes of a prefetch on its way from the thread that made it to the reactor.
class Delivery {
public:
    using Sum = std::shared_ptr<std::atomic<std::size_t>>;

    Delivery(Pins pins, Sum under_way) : pins_(std::move(pins)), under_way_(std::move(under_way)) {
        *under_way_ += pins_.bytes;
    }
    ~Delivery() { *under_way_ -= pins_.bytes; }
    Delivery(const Delivery&) = delete;
    Delivery& operator=(const Delivery&) = delete;

    [[nodiscard]] const Pins& pins() const { return pins_; }

private:
    Pins pins_;
    Sum under_way_;
};

Result<Pins> bring_keys(const StateRef& state, const std::vector<Bytes>& keys);
// Also reads past the end of each range, up to the next key, because first() gets that far.
Result<Pins> bring_ranges(const StateRef& state, const std::vector<storage::Range>& ranges,
                          std::size_t bytes_max);

// Pins the last few prefetches, whatever the size of the cache. Otherwise their blocks could be
// evicted before the reader uses them, again and again: a lookup of one key of 16 MiB needs a block
// of that size from each file that may have it.
class Brought {
public:
    explicit Brought(StoreRef store) : store_(std::move(store)) {}

    void add(Pins pins);
    void clear();

private:
    StoreRef store_;
    std::deque<Pins> pins_;
};

}  // namespace distkv::rocks_engine
