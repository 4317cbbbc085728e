#include "rocks_engine/bring_in.h"

#include <rocksdb/db.h>

#include "rocks_engine/rocks_store.h"

namespace distkv::rocks_engine {

rocksdb::ReadOptions walking(bool in_one_part) {
    rocksdb::ReadOptions how;
    how.total_order_seek = !in_one_part;
    how.prefix_same_as_start = in_one_part;
    return how;
}

namespace {

// Returns the number of bytes that it visited.
Result<std::size_t> walk(rocksdb::Iterator& at, const storage::Range& range,
                         std::size_t bytes_max) {
    std::size_t bytes = 0;
    for (at.Seek(range.from); at.Valid(); at.Next()) {
        bytes += at.key().size() + at.value().size();
        if (bytes >= bytes_max) {
            return bytes;
        }
    }
    TRY(to_result(at.status()));
    return bytes;
}

}  // namespace

// A lookup loads the filters, but pins only the block with its result. Newer versions may lie in
// earlier blocks, so an iterator also seeks the key, and pins all blocks that it passes.
Result<Pins> bring_keys(const StateRef& state, const std::vector<Bytes>& keys) {
    std::vector<storage::Range> places;
    rocksdb::ReadOptions how;
    how.snapshot = state->at();
    rocksdb::DB& db = state->store().db();
    for (const Bytes& key : keys) {
        rocksdb::PinnableSlice value;
        const rocksdb::Status status = db.Get(how, db.DefaultColumnFamily(), key, &value);
        if (!status.ok() && !status.IsNotFound()) {
            return std::unexpected(to_error(status));
        }
        places.push_back({.from = key, .until = key + '\0'});
    }
    return bring_ranges(state, places, 1);
}

Result<Pins> bring_ranges(const StateRef& state, const std::vector<storage::Range>& ranges,
                          std::size_t bytes_max) {
    struct Found {
        StateRef state;  // Declared first, so it is freed last.
        std::deque<std::pair<Bytes, rocksdb::Slice>> bounds;  // The iterators point to these.
        std::vector<std::unique_ptr<rocksdb::Iterator>> walks;
    };
    auto found = std::make_shared<Found>(state);
    std::size_t bytes = 0;
    for (const storage::Range& range : ranges) {
        rocksdb::ReadOptions how = walking(may_be_filtered(range.from, range.until));
        how.snapshot = state->at();
        how.pin_data = true;
        if (!range.until.empty()) {  // Without a bound it would scan all deleted rows that follow.
            auto& [until, bound] = found->bounds.emplace_back(range.until, rocksdb::Slice());
            bound = until;
            how.iterate_upper_bound = &bound;
        }
        found->walks.emplace_back(state->store().db().NewIterator(how));
        bytes += TRY(walk(*found->walks.back(), range, bytes_max));
        if (bytes >= storage::kPrefetchBytesMax) {
            break;
        }
    }
    return Pins{std::move(found), bytes};
}

void Brought::add(Pins pins) {
    constexpr std::size_t kPinsMax = 4;
    pins_.push_back(std::move(pins));
    if (pins_.size() > kPinsMax) {
        pins_.pop_front();
    }
    store_->cache().leave_room_beside_pins();
}

void Brought::clear() {
    pins_.clear();
    store_->cache().leave_room_beside_pins();
}

}  // namespace distkv::rocks_engine
