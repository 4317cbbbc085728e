#include "memory_engine/memory_engine.h"

#include "memory_engine/memory_journal.h"
#include "world/off_reactor.h"

namespace distkv::memory_engine {

namespace {

class MemorySnapshot : public Snapshot {
public:
    explicit MemorySnapshot(MemoryTable& table) : pin(table, table.newest()) {}

    MemoryTable::Pin pin;
};

}  // namespace

class MemoryCursor : public Cursor {
public:
    MemoryCursor(MemoryEngine& engine, Range range, std::uint64_t sequence)
        : engine_(engine), range_(std::move(range)), pin_(engine.table_, sequence) {}

    Result<SeekResult> seek(ByteView key) override {
        return go(std::max(key, ByteView(range_.from)), false);
    }
    Result<SeekResult> next() override {
        CHECK(entry_.has_value());
        return go(*entry_->key, true);
    }
    [[nodiscard]] ByteView key() const override {
        CHECK(entry_.has_value());
        return *entry_->key;
    }
    [[nodiscard]] ByteView value() const override {
        CHECK(entry_.has_value());
        return *entry_->value;
    }

private:
    SeekResult go(ByteView from, bool beyond) {
        auto found = engine_.table_.find_from(from, beyond, pin_.sequence());
        if (found && !range_.until.empty() && *found->key >= range_.until) {
            found.reset();
        }
        entry_.reset();
        if (engine_.would_block() && !engine_.warm_.covers(from, reached(found))) {
            return SeekResult::kWouldBlock;
        }
        entry_ = found;
        return found ? SeekResult::kAtKey : SeekResult::kEnd;
    }

    // How far a step has to look.
    [[nodiscard]] std::optional<ByteView> reached(
        const std::optional<MemoryTable::Entry>& found) const {
        if (found) {
            return *found->key;
        }
        return range_.until.empty() ? std::nullopt : std::optional<ByteView>(range_.until);
    }

    MemoryEngine& engine_;
    Range range_;
    MemoryTable::Pin pin_;
    std::optional<MemoryTable::Entry> entry_;
};

MemoryEngine::MemoryEngine(World& world, MemoryEngineOptions options)
    : world_(world),
      options_(std::move(options)),
      rng_(world.rng().next()),
      idle_(world.scheduler()),
      tasks_(world.scheduler()) {}

MemoryEngine::~MemoryEngine() = default;

std::uint64_t MemoryEngine::sequence_of(const Snapshot* at) const {
    if (at == nullptr) {
        return table_.newest();
    }
    const auto& snapshot = static_cast<const MemorySnapshot&>(*at);
    CHECK(snapshot.pin.table() == &table_, "a snapshot of another engine");
    return snapshot.pin.sequence();
}

bool MemoryEngine::would_block() {
    return options_.would_block_ppm > 0 && rng_.chance(options_.would_block_ppm);
}

Result<Lookup> MemoryEngine::get(ByteView key, const Snapshot* at) {
    if (would_block() && !warm_.covers(key, key)) {
        return Lookup{Presence::kWouldBlock, {}};
    }
    const Bytes* value = table_.find(key, sequence_of(at));
    return value == nullptr ? Lookup{} : Lookup{Presence::kFound, *value};
}

Result<First> MemoryEngine::first(ByteView from, ByteView until) {
    auto found = table_.find_from(from, false, table_.newest());
    if (found && *found->key >= until) {
        found.reset();
    }
    if (would_block() && !warm_.covers(from, found ? ByteView(*found->key) : until)) {
        return First{.presence = Presence::kWouldBlock};
    }
    return found ? First{Presence::kFound, *found->key, *found->value} : First{};
}

Result<std::unique_ptr<Cursor>> MemoryEngine::cursor(Range range, const Snapshot* at) {
    return std::make_unique<MemoryCursor>(*this, std::move(range), sequence_of(at));
}

std::unique_ptr<Snapshot> MemoryEngine::snapshot() {
    return std::make_unique<MemorySnapshot>(table_);
}

Task<Result<void>> MemoryEngine::prefetch(std::vector<Bytes> keys, const Snapshot*) {
    co_await world_.yield();
    for (Bytes& key : keys) {
        warm_.add(key, key);
    }
    co_return Result<void>();
}

// Many ranges also warm what lies between them, as the blocks of a real engine do. Otherwise a
// request with more lookups than there are warm ranges would miss other rows in each attempt.
Task<Result<void>> MemoryEngine::prefetch_ranges(std::vector<Range> ranges, std::size_t bytes_max,
                                                 const Snapshot* at) {
    constexpr std::size_t kReadAheadRanges = 24;
    const MemoryTable::Pin pin(table_, sequence_of(at));
    co_await world_.yield();
    if (ranges.size() >= kReadAheadRanges) {
        warm_.add(std::ranges::min(ranges, {}, &Range::from).from,
                  std::ranges::max(ranges, {}, &Range::until).until);
        co_return Result<void>();
    }
    std::size_t bytes = 0;
    for (Range& range : ranges) {
        bytes += warm(std::move(range), bytes_max, pin);
        if (bytes >= storage::kPrefetchBytesMax) {
            break;
        }
    }
    co_return Result<void>();
}

// Marks the start of the range as warm, and returns how many bytes that is.
std::size_t MemoryEngine::warm(Range range, std::size_t bytes_max, const MemoryTable::Pin& pin) {
    std::optional<Bytes> to;
    std::size_t bytes = 0;
    auto entry = table_.find_from(range.from, false, pin.sequence());
    while (entry && (range.until.empty() || *entry->key < range.until) &&
           (!to || bytes < bytes_max)) {
        to = *entry->key;
        bytes += entry->key->size() + entry->value->size();
        entry = table_.find_from(*to, true, pin.sequence());
    }
    if (!entry || (!range.until.empty() && *entry->key >= range.until)) {
        to = range.until.empty() ? std::nullopt : std::optional(range.until);
    }
    warm_.add(std::move(range.from), std::move(to));
    return bytes;
}

Result<Sequence> MemoryEngine::apply(const Batch& batch) {
    if (batch.empty()) {
        return Sequence{table_.newest()};
    }
    if (options_.stall_ppm > 0 && rng_.chance(options_.stall_ppm)) {
        return fail(Errc::kRetry, "writes are stalled");
    }
    table_.apply(batch);
    pending_.push_back({table_.newest(), journal::batch_record(table_.newest(), batch)});
    pending_bytes_ += pending_.back().record.size();
    return Sequence{table_.newest()};
}

Task<Result<Sequence>> MemoryEngine::apply_off_reactor(MakeChanges make) {
    auto making = world::off_reactor(world_, [make = std::move(make)] {
        Batch batch;
        for (const Batch::Change& change : make()) {
            batch.add(change);
        }
        return batch;
    });
    const Result<Sequence> applied = apply(co_await std::move(making));
    // Others see the changes before the caller is answered, as they do when a thread writes.
    co_await world_.sleep_for(std::chrono::microseconds(100));
    co_return applied;
}

Task<Result<std::uint64_t>> MemoryEngine::disk_bytes(Range range) {
    std::uint64_t bytes = 0;
    auto entry = table_.find_from(range.from, false, table_.newest());
    while (entry && (range.until.empty() || *entry->key < range.until)) {
        bytes += entry->key->size() + entry->value->size();
        entry = table_.find_from(*entry->key, true, table_.newest());
    }
    co_return bytes;
}

EngineStats MemoryEngine::stats() const {
    return {.keys_estimated = table_.keys(),
            .disk_bytes = image_bytes_ + journal_bytes_,
            .memory_bytes = pending_bytes_,
            .cache_bytes = table_.bytes(),
            .compactions = images_written_};
}

}  // namespace distkv::memory_engine
