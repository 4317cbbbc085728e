#include "rocks_engine/rocks_engine.h"

#include <filesystem>

#include <rocksdb/db.h>
#include <rocksdb/write_batch.h>

#include "rocks_engine/bring_in.h"
#include "rocks_engine/rocks_store.h"
#include "world/off_reactor.h"
#include "world/scope.h"

namespace distkv::rocks_engine {

using storage::Batch;
using storage::Lookup;
using storage::Presence;
using storage::Range;
using storage::Snapshot;

namespace {

class RocksSnapshot : public Snapshot {
public:
    explicit RocksSnapshot(const StoreRef& store) : state(std::make_shared<const State>(store)) {}

    StateRef state;
};

rocksdb::ReadOptions from_memory(const rocksdb::Snapshot* at, bool in_one_part = false) {
    rocksdb::ReadOptions how = walking(in_one_part);
    how.read_tier = rocksdb::kBlockCacheTier;
    how.snapshot = at;
    return how;
}

// A walk over versions seeks once for each cell, mostly to the very next row. A step there is much
// cheaper. But a step passes removed rows one by one, and a hot key has thousands. So a long walk
// steps with an iterator that gives up after a few, and from then on only seeks.
class RocksCursor : public storage::Cursor {
public:
    RocksCursor(StateRef state, Range range)
        : state_(std::move(state)), range_(std::move(range)), until_(range_.until) {}

    Result<SeekResult> seek(ByteView key) override {
        const ByteView from = std::max(key, ByteView(range_.from));
        if (++seeks_ == kSeeksOfLongWalk) {
            steps_ = true;
            walk_.reset();
        }
        if (steps_) {
            if (const SeekResult place = TRY(step_to(from)); place != SeekResult::kWouldBlock) {
                return place;
            }
            steps_ = false;
        }
        return jump_to(from);
    }
    Result<SeekResult> next() override {
        CHECK(at_key());
        return steps_ ? seek(Bytes(key()) + '\0') : step();
    }
    [[nodiscard]] ByteView key() const override {
        CHECK(at_key());
        return walk_->key().ToStringView();
    }
    [[nodiscard]] ByteView value() const override {
        CHECK(at_key());
        return walk_->value().ToStringView();
    }

private:
    static constexpr std::uint64_t kSeeksOfLongWalk = 8;
    static constexpr std::uint64_t kRemovedInStepMax = 64;

    Result<SeekResult> step() {
        const std::uint64_t misses = cache().misses();
        walk_->Next();
        return place(misses);
    }

    Result<SeekResult> step_to(ByteView from) {
        if (at_key() && key() < from) {
            if (const SeekResult place = TRY(step());
                place != SeekResult::kAtKey || key() >= from) {
                return place;
            }
        }
        return jump_to(from);
    }

    Result<SeekResult> jump_to(ByteView from) {
        const std::uint64_t misses = cache().misses();
        // Use the same options as a prefetch of the remaining range, so both visit the same blocks.
        const bool in_one_part = may_be_filtered(from, range_.until);
        if (std::exchange(in_one_part_, in_one_part) != in_one_part || !walk_) {
            rocksdb::ReadOptions how = from_memory(state_->at(), in_one_part);
            how.iterate_upper_bound = range_.until.empty() ? nullptr : &until_;
            how.max_skippable_internal_keys = steps_ ? kRemovedInStepMax : 0;
            walk_.reset(state_->store().db().NewIterator(how));
        }
        walk_->Seek(from);
        return place(misses);
    }

    [[nodiscard]] bool at_key() const { return walk_ && walk_->Valid(); }

    [[nodiscard]] const WatchedCache& cache() const { return state_->store().cache(); }

    // See WatchedCache for why a miss overrules what the iterator says.
    Result<SeekResult> place(std::uint64_t misses_before) {
        const rocksdb::Status status = walk_->status();
        if (status.IsIncomplete() || cache().misses() != misses_before) {
            // An iterator that found no index in memory keeps that error for ever.
            walk_.reset();
            return SeekResult::kWouldBlock;
        }
        if (!status.ok()) {
            walk_.reset();
            return std::unexpected(to_error(status));
        }
        return walk_->Valid() ? SeekResult::kAtKey : SeekResult::kEnd;
    }

    StateRef state_;
    Range range_;
    rocksdb::Slice until_;
    std::unique_ptr<rocksdb::Iterator> walk_;
    bool in_one_part_ = false;
    std::uint64_t seeks_ = 0;
    bool steps_ = false;  // Invariant: `walk_` gives up among removed rows only if this is set.
};

rocksdb::Status remove_range(const Batch::Change& change, rocksdb::WriteBatch& out) {
    rocksdb::Slice until(change.value);
    if (MUTANT(engine_loses_range) && !until.empty()) {
        until.remove_suffix(1);
    }
    // RocksDB treats a range that ends before it begins as an error.
    return rocksdb::Slice(change.key).compare(until) < 0 ? out.DeleteRange(change.key, until)
                                                         : rocksdb::Status();
}

rocksdb::Status translate(const std::vector<Batch::Change>& changes, rocksdb::WriteBatch& out) {
    rocksdb::Status status;
    constexpr std::size_t kAhead = 8;  // Sorted rows lie all over the memory of their buffer.
    for (std::size_t i = 0; i < changes.size(); ++i) {
        const Batch::Change& later = changes[std::min(i + kAhead, changes.size() - 1)];
        __builtin_prefetch(later.key.data());
        __builtin_prefetch(later.value.data());
        __builtin_prefetch(later.value.data() + later.value.size());
        const Batch::Change& change = changes[i];
        switch (change.kind) {
            case Batch::Kind::kPut:
                status = out.Put(change.key, change.value);
                break;
            case Batch::Kind::kRemove:
                status = out.Delete(change.key);
                break;
            case Batch::Kind::kRemoveRange:
                status = remove_range(change, out);
                break;
        }
        if (!status.ok()) {
            return status;
        }
    }
    return status;
}

struct Written {
    rocksdb::Status status;
    bool removes_range = false;
};

enum class Slowdown : std::uint8_t { kRefuses, kWaits };

Written write(rocksdb::DB& db, const std::vector<Batch::Change>& changes, Slowdown slowdown) {
    constexpr std::size_t kChangeBytes = 12;  // Kind and lengths in a WriteBatch.
    std::size_t bytes = kChangeBytes;
    for (const Batch::Change& change : changes) {
        bytes += kChangeBytes + change.key.size() + change.value.size();
    }
    rocksdb::WriteBatch translated(bytes);
    rocksdb::Status status = translate(changes, translated);
    if (status.ok()) {
        rocksdb::WriteOptions how;
        how.disableWAL = true;
        how.no_slowdown = slowdown == Slowdown::kRefuses;
        status = db.Write(how, &translated);
    }
    return {status, translated.HasDeleteRange()};
}

// RocksDB charges a refused batch to its budget too: a large one that did not wait out a slowdown
// would never get through. A full stop is not waited for, since cold reads need the same thread.
Slowdown off_the_reactor(rocksdb::DB& db) {
    std::uint64_t stopped = 0;
    db.GetIntProperty(rocksdb::DB::Properties::kIsWriteStopped, &stopped);
    return stopped != 0 ? Slowdown::kRefuses : Slowdown::kWaits;
}

class RocksEngine : public storage::BulkEngine {
public:
    RocksEngine(World& world, StoreRef store)
        : world_(world),
          store_(std::move(store)),
          applied_(store_->db().GetLatestSequenceNumber()),
          healing_(world.scheduler()) {
        store_->cache().watch_this_thread();
    }

    Result<Lookup> get(ByteView key, const Snapshot* at) override {
        Lookup found;
        rocksdb::DB& db = store_->db();
        lookup_.snapshot = at == nullptr ? nullptr : state_of(*at)->at();
        const rocksdb::Status status = db.Get(lookup_, db.DefaultColumnFamily(), key, &found.value);
        if (status.ok()) {
            found.presence = Presence::kFound;
        } else if (status.IsIncomplete()) {
            found.presence = Presence::kWouldBlock;
        } else if (!status.IsNotFound()) {
            return std::unexpected(to_error(status));
        }
        return found;
    }

    Result<storage::First> first(ByteView from, ByteView until) override {
        const rocksdb::Status status = find_first(from, until);
        if (status.IsIncomplete()) {
            return storage::First{.presence = Presence::kWouldBlock};
        }
        TRY(to_result(status));
        if (!walk_->Valid()) {
            return storage::First{};
        }
        return storage::First{Presence::kFound, walk_->key().ToStringView(),
                              walk_->value().ToStringView()};
    }

    Result<std::unique_ptr<storage::Cursor>> cursor(Range range, const Snapshot* at) override {
        return std::make_unique<RocksCursor>(state_at(at), std::move(range));
    }

    std::unique_ptr<Snapshot> snapshot() override {
        return std::make_unique<RocksSnapshot>(store_);
    }

    Task<Result<void>> prefetch(std::vector<Bytes> keys, const Snapshot* at) override {
        return keep(world_, loaded_, under_way_,
                    std::bind_front(bring_keys, state_at(at), std::move(keys)));
    }

    Task<Result<void>> prefetch_ranges(std::vector<Range> ranges, std::size_t bytes_max,
                                       const Snapshot* at) override {
        return keep(world_, loaded_, under_way_,
                    std::bind_front(bring_ranges, state_at(at), std::move(ranges), bytes_max));
    }

    Result<storage::Sequence> apply(const Batch& batch) override {
        return note(write(store_->db(), batch.changes(), Slowdown::kRefuses));
    }

    Task<Result<storage::Sequence>> apply_off_reactor(MakeChanges make) override {
        auto writing = world::off_reactor(world_, [store = store_, make = std::move(make)] {
            const std::vector<Batch::Change> changes = make();
            return write(store->db(), changes, off_the_reactor(store->db()));
        });
        co_return note(co_await std::move(writing));
    }

    Task<Result<void>> flush() override {
        let_go();
        co_return co_await world::off_reactor(
            world_, [store = store_, applied = applied_] { return store->flush(applied); });
    }

    [[nodiscard]] storage::Sequence durable() const override {
        return {store_->watcher().durable()};
    }

    Task<Result<void>> compact(Range range) override {
        let_go();
        co_return co_await world::off_reactor(
            world_, [store = store_, range = std::move(range)] { return store->compact(range); });
    }

    // Off the reactor: it may have to read the indexes of files.
    Task<Result<std::uint64_t>> disk_bytes(Range range) override {
        return world::off_reactor(world_, [store = store_, range = std::move(range)] {
            return store->disk_bytes(range);
        });
    }

    [[nodiscard]] storage::EngineStats stats() const override {
        using Properties = rocksdb::DB::Properties;
        return {.keys_estimated = property(Properties::kEstimateNumKeys),
                .disk_bytes = property(Properties::kTotalSstFilesSize),
                .memory_bytes = property(Properties::kCurSizeAllMemTables),
                .cache_bytes = store_->cache().GetUsage(),
                .compactions = store_->watcher().compactions()};
    }

private:
    static constexpr std::uint64_t kRowsSteppedOverMax = 1000;  // A tenth of a millisecond.
    static constexpr Duration kHealAgainAfter = std::chrono::milliseconds(500);

    Result<storage::Sequence> note(const Written& written) {
        if (!written.status.ok()) {
            return std::unexpected(refusal(written.status));
        }
        applied_ = store_->db().GetLatestSequenceNumber();
        if (written.removes_range && has_many_rows_in_memory() && sheds_wanted_++ == 0) {
            healing_.spawn("shed", shed());
        }
        return storage::Sequence{applied_};
    }

    // The thread is faster than a busy reactor, and would pin the large values of all clients at
    // once. So it turns a prefetch away while much is under way. The reactor hears that after it
    // has taken what was before, and asks again.
    //
    // Static, because the engine may be gone when the blocks arrive.
    static Task<Result<void>> keep(World& world, std::shared_ptr<Brought> brought,
                                   Delivery::Sum under_way, std::function<Result<Pins>()> bring) {
        const auto attempt = [under_way, bring = std::make_shared<decltype(bring)>(std::move(
                                             bring))]() -> Result<std::unique_ptr<Delivery>> {
            if (*under_way >= storage::kPrefetchBytesMax / 2) {
                return nullptr;
            }
            return std::make_unique<Delivery>(TRY((*bring)()), under_way);
        };
        std::unique_ptr<Delivery> delivery;
        while (!delivery) {
            delivery = CO_TRY(co_await world::off_reactor(world, attempt));
        }
        brought->add(delivery->pins());
        co_return Result<void>();
    }

    // Drops the iterator and the pins, which would keep memtables and files alive while idle.
    void let_go() {
        walk_.reset();
        loaded_->clear();
    }

    // Reuses one iterator, because creating one costs more than a seek. Without the upper bound it
    // would step over all deleted rows that follow the range. It also reads the page cache. If that
    // fails for any reason, a prefetch tries again and reports the error.
    rocksdb::Status find_first(ByteView from, ByteView until) {
        const TableFiles::WithoutWaiting hurried(store_->files());
        const bool of_one_part = may_be_filtered(from, until);
        walks_until_ = until_bytes_.assign(until);
        if (!walk_ || walks_in_part_ != of_one_part) {
            rocksdb::ReadOptions how = walking(of_one_part);
            how.iterate_upper_bound = &walks_until_;
            walk_.reset(store_->db().NewIterator(how));
            walks_in_part_ = of_one_part;
        } else if (const rocksdb::Status fresh = walk_->Refresh(); !fresh.ok()) {
            walk_.reset();
            return fresh;
        }
        const std::uint64_t misses = store_->cache().misses();
        walk_->Seek(from);
        rocksdb::Status status = walk_->status();
        if (store_->cache().misses() != misses) {
            status = rocksdb::Status::Incomplete();  // See WatchedCache.
        }
        if (!status.ok()) {
            walk_.reset();  // An iterator that found no index in memory keeps that error for ever.
        }
        return status;
    }

    static const StateRef& state_of(const Snapshot& at) {
        return static_cast<const RocksSnapshot&>(at).state;
    }
    [[nodiscard]] StateRef state_at(const Snapshot* at) const {
        return at == nullptr ? std::make_shared<const State>(store_) : state_of(*at);
    }

    // Converts a failed write to an error. A stall after a background error will not end by itself.
    Error refusal(const rocksdb::Status& status) {
        Error error = to_error(status);
        auto trouble = store_->watcher().trouble();
        if (!trouble) {
            return error;
        }
        if (!std::exchange(heals_, true)) {
            world_.log().warn("store_takes_nothing", {{"why", *trouble}});
            healing_.spawn("heal", heal());
        }
        return error.code == Errc::kRetry || error.code == Errc::kUnknown ? std::move(*trouble)
                                                                          : error;
    }

    // Flushes until that works: only a flush makes RocksDB take writes again.
    Task<void> heal() {
        while (!co_await flush()) {
            co_await world_.sleep_for(kHealAgainAfter);
        }
        heals_ = false;
        world_.log().info("store_takes_all_again", {});
    }

    // While a removed range shares a memtable with its rows, a seek steps over them one by one,
    // whatever its bound. A flush drops them.
    Task<void> shed() {
        while (const std::uint64_t wanted = sheds_wanted_) {
            static_cast<void>(co_await flush());  // If it fails, lookups are only slow.
            sheds_wanted_ -= wanted;
        }
    }

    [[nodiscard]] bool has_many_rows_in_memory() const {
        return property(rocksdb::DB::Properties::kNumEntriesActiveMemTable) > kRowsSteppedOverMax;
    }

    [[nodiscard]] std::uint64_t property(const std::string& name) const {
        std::uint64_t value = 0;
        return store_->db().GetIntProperty(name, &value) ? value : 0;
    }

    World& world_;
    StoreRef store_;
    std::uint64_t applied_;
    std::shared_ptr<Brought> loaded_ = std::make_shared<Brought>(store_);
    Delivery::Sum under_way_ = std::make_shared<std::atomic<std::size_t>>(0);
    Bytes until_bytes_;
    rocksdb::Slice walks_until_;               // Points into until_bytes_; read by each seek.
    std::unique_ptr<rocksdb::Iterator> walk_;  // Destroyed before store_.
    bool walks_in_part_ = false;               // walk_ uses filters, and sees one part at a time.
    rocksdb::ReadOptions lookup_ = from_memory(nullptr);  // Kept, because it is costly to build.
    bool heals_ = false;
    std::uint64_t sheds_wanted_ = 0;
    world::Scope healing_;  // Declared last, so its tasks end before the members they use.
};

Result<void> check(const RocksOptions& options) {
    if (!std::filesystem::path(options.directory).is_absolute()) {
        return fail(Errc::kInvalid,
                    "the directory \"" + options.directory + "\" is not an absolute path");
    }
    if (options.cache_bytes < kCacheBytesMin) {
        return fail(Errc::kInvalid,
                    "a cache of {} bytes; at least {} are needed for values of the largest size",
                    options.cache_bytes, kCacheBytesMin);
    }
    if (options.memtable_bytes < (std::size_t{64} << 10) || options.background_threads < 1) {
        return fail(Errc::kInvalid,
                    "memtables need at least 64 KiB, and the background at least one thread");
    }
    return {};
}

}  // namespace

Task<Result<std::unique_ptr<storage::BulkEngine>>> open_on(World& world, RocksOptions options,
                                                           rocksdb::Env* env) {
    CO_TRY(check(options));
    auto store = CO_TRY(co_await world::off_reactor(world, [options = std::move(options), env] {
        return without_exceptions([&] { return Store::open(options, env); });
    }));
    co_return std::make_unique<RocksEngine>(world, std::move(store));
}

Task<Result<std::unique_ptr<storage::BulkEngine>>> open(World& world, RocksOptions options) {
    return open_on(world, std::move(options), nullptr);
}

}  // namespace distkv::rocks_engine
