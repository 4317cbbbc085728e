// Reads off the reactor, which may touch the disk: afterwards a lookup in memory finds what it
// needs.
#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <utility>
#include <vector>

#include <rocksdb/options.h>

#include "base/bytes.h"
#include "base/result.h"
#include "storage/engine.h"
#include "storage_rocksdb/rocks_store.h"

namespace distkv::storage_rocksdb {

// A state of the database, held for those who look at it, on the reactor and off it.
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

// A walk may ask filters only if it stays in one part. A prefetch must walk as its reader will,
// because a walk that asks filters passes other blocks.
rocksdb::ReadOptions walking(bool in_one_part);

// Blocks that stay in memory for as long as somebody has this.
using Pins = std::shared_ptr<const void>;

base::Result<Pins> bring_keys(const StateRef& state, const std::vector<base::Bytes>& keys);
// Beyond the end of each range too, up to the next key: first() comes to it.
base::Result<Pins> bring_ranges(const StateRef& state, const std::vector<storage::Range>& ranges,
                                std::size_t bytes_max);

// What was brought in may be evicted before whoever wanted it has looked, and again, for ever: a
// look at one key of 16 MiB needs a block of that size from each file that may have it. So the last
// few are held, whatever the size of the cache.
class Brought {
public:
    explicit Brought(StoreRef store) : store_(std::move(store)) {}

    void add(Pins pins);
    void clear();

private:
    StoreRef store_;
    std::deque<Pins> pins_;
};

}  // namespace distkv::storage_rocksdb
