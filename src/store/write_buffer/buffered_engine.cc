#include "write_buffer/buffered_engine.h"

#include "world/off_reactor.h"
#include "world/scope.h"
#include "world/signal.h"
#include "write_buffer/buffer.h"

namespace distkv::write_buffer {

using storage::Cursor;
using storage::Engine;
using storage::First;
using storage::Lookup;
using storage::Presence;
using storage::Range;
using storage::Sequence;
using storage::Snapshot;

namespace {

constexpr Duration kWriteEvery = 1s;  // So that readers of a quiet store see no buffer.
constexpr Duration kAgainAfterStall = 10ms;
constexpr Duration kAgainAfterTrouble = 250ms;  // Each try sorts the buffer.
constexpr std::size_t kRangesMax = 256;         // Each lookup compares with all of them.

// Of a prefetch over removed rows. A pass goes on from where it was held up, and so may leave out a
// step that a reader takes. The next one finds it.
constexpr int kPassesMax = 4;

using Layers = std::array<Layer, 2>;  // The older one first. One without a buffer is left out.

struct State {
    Layers layers;
    std::shared_ptr<const Snapshot> below;  // Null: its newest state.
};

class LateSnapshot : public Snapshot {
public:
    explicit LateSnapshot(State held) : state(std::move(held)) {}

    mutable State state;  // Reading it may unfold its layers.
};

// Walks by Engine::first(), which is cheaper than a cursor for the few steps that it is used for.
class Firsts : public Cursor {
public:
    Firsts(Engine& engine, ByteView until) : engine_(engine), until_(until) {}

    Result<SeekResult> seek(ByteView key) override {
        first_ = TRY(engine_.first(key, until_));
        return first_.presence == Presence::kFound    ? SeekResult::kAtKey
               : first_.presence == Presence::kAbsent ? SeekResult::kEnd
                                                      : SeekResult::kWouldBlock;
    }
    Result<SeekResult> next() override { return seek(Bytes(first_.key) + '\0'); }
    [[nodiscard]] ByteView key() const override { return first_.key; }
    [[nodiscard]] ByteView value() const override { return first_.value; }

private:
    Engine& engine_;
    ByteView until_;
    First first_;
};

// A cursor of the engine below that knows where it wanted to go.
class Traced : public Cursor {
public:
    explicit Traced(std::unique_ptr<Cursor> cursor) : cursor_(std::move(cursor)) {}

    Result<SeekResult> seek(ByteView key) override { return cursor_->seek(wanted_.assign(key)); }
    Result<SeekResult> next() override {
        wanted_.assign(key()).push_back('\0');
        const SeekResult place = TRY(cursor_->next());
        // A prefetch brings in what a seek needs. A step may need other blocks.
        return place == SeekResult::kWouldBlock ? cursor_->seek(wanted_) : place;
    }
    [[nodiscard]] ByteView key() const override { return cursor_->key(); }
    [[nodiscard]] ByteView value() const override { return cursor_->value(); }
    [[nodiscard]] const Bytes& wanted() const { return wanted_; }

private:
    std::unique_ptr<Cursor> cursor_;
    Bytes wanted_;
};

class Blocked : public Cursor {
public:
    Result<SeekResult> seek(ByteView /*key*/) override { return SeekResult::kWouldBlock; }
    Result<SeekResult> next() override { return SeekResult::kWouldBlock; }
    [[nodiscard]] ByteView key() const override { return {}; }
    [[nodiscard]] ByteView value() const override { return {}; }
};

// Returns whether the range can be read now. Only the layers of a snapshot are unfolded for that.
Result<bool> is_readable(const Layers& newest, ByteView from, ByteView until, const Snapshot* at) {
    const auto is_folded = [&](const Layer& layer) {
        return layer.buffer && layer.buffer->is_folded(from, until, layer.count);
    };
    if (at == nullptr) {
        return std::ranges::none_of(newest, is_folded);
    }
    for (Layer& layer : static_cast<const LateSnapshot&>(*at).state.layers) {
        if (is_folded(layer)) {
            layer.buffer = TRY(layer.buffer->unfolded(layer.count));
            layer.count = layer.buffer->count();
        }
    }
    return true;
}

// Leaves out the layers that do not concern the range. False: none is left.
bool narrow(Layers& layers, ByteView from, ByteView until) {
    for (Layer& layer : layers) {
        if (layer.buffer && !layer.buffer->touches(from, until)) {
            layer = {};
        }
    }
    return layers[0].buffer || layers[1].buffer;
}

std::unique_ptr<Cursor> lay_over(std::unique_ptr<Cursor> cursor, const Layers& layers,
                                 const Range& range) {
    for (const Layer& layer : layers) {
        if (layer.buffer) {
            cursor = layer.over(std::move(cursor), range);
        }
    }
    return cursor;
}

class BufferedEngine : public Engine {
public:
    BufferedEngine(World& world, std::unique_ptr<storage::BulkEngine> below, BufferOptions options)
        : world_(world),
          below_(std::move(below)),
          options_(options),
          sealed_(world.scheduler()),
          tried_(world.scheduler()),
          tasks_(world.scheduler()) {
        CHECK(options_.write_bytes <= options_.bytes_max);
        tasks_.spawn("write late", write());
        tasks_.spawn("write now and then", write_now_and_then());
    }

    // ---- reading

    Result<Lookup> get(ByteView key, const Snapshot* at) override {
        if (!TRY(is_readable(newest_layers(), key, Bytes(key) + '\0', at))) {
            return Lookup{.presence = Presence::kWouldBlock};
        }
        const State state = state_at(at);
        for (const Layer& layer : {state.layers[1], state.layers[0]}) {
            if (auto found = layer.buffer ? layer.get(key) : std::nullopt) {
                return *std::move(found);
            }
        }
        return below_->get(key, state.below.get());
    }

    Result<First> first(ByteView from, ByteView until) override {
        Layers layers = newest_layers();
        if (!TRY(is_readable(layers, from, until, nullptr))) {
            return First{.presence = Presence::kWouldBlock};
        }
        if (!narrow(layers, from, until)) {
            return below_->first(from, until);
        }
        // What the cursor shows lies in a buffer or below, and so outlives it.
        const auto cursor =
            lay_over(std::make_unique<Firsts>(*below_, until), layers, {{}, Bytes(until)});
        const Cursor::SeekResult place = TRY(cursor->seek(from));
        if (place == Cursor::SeekResult::kAtKey) {
            return First{Presence::kFound, cursor->key(), cursor->value()};
        }
        return First{.presence = place == Cursor::SeekResult::kEnd ? Presence::kAbsent
                                                                   : Presence::kWouldBlock};
    }

    Result<std::unique_ptr<Cursor>> cursor(Range range, const Snapshot* at) override {
        if (!TRY(is_readable(newest_layers(), range.from, range.until, at))) {
            return std::make_unique<Blocked>();
        }
        State state = state_at(at);
        if (!narrow(state.layers, range.from, range.until)) {
            return below_->cursor(std::move(range), state.below.get());
        }
        auto below = std::make_unique<Traced>(TRY(below_->cursor(range, state.below.get())));
        return lay_over(std::move(below), state.layers, range);
    }

    std::unique_ptr<Snapshot> snapshot() override {
        return std::make_unique<LateSnapshot>(State{newest_layers(), below_->snapshot()});
    }

    Task<Result<void>> prefetch(std::vector<Bytes> keys, const Snapshot* at) override {
        return bring_keys(std::move(keys), state_at(at));
    }

    Task<Result<void>> prefetch_ranges(std::vector<Range> ranges, std::size_t bytes_max,
                                       const Snapshot* at) override {
        return bring_ranges(std::move(ranges), bytes_max, state_at(at));
    }

    // ---- writing

    Result<Sequence> apply(const storage::Batch& batch) override {
        if (trouble_) {
            return std::unexpected(*trouble_);
        }
        if (batch.empty()) {  // The caller only wants to know whether the engine has stopped.
            return applied_;
        }
        if (!filling_) {
            filling_ = std::make_shared<Buffer>(options_.write_bytes);
        }
        if (filling_->bytes() >= options_.bytes_max || filling_->ranges() >= kRangesMax) {
            return fail(Errc::kRetry, "writes are stalled: the buffer is full");
        }
        filling_->add(batch);
        ++applied_.value;
        seal();
        return applied_;
    }

    [[nodiscard]] std::size_t rows_at_once() const override { return options_.rows_at_once; }

    Task<Result<void>> flush() override {
        if (!MUTANT(engine_flush_forgets_the_buffer)) {
            CO_TRY(co_await write_out());
        }
        co_return co_await below_->flush();
    }

    [[nodiscard]] Sequence durable() const override {
        const Sequence below = below_->durable();
        for (; !not_durable_.empty() && not_durable_.front().below <= below;
             not_durable_.pop_front()) {
            durable_ = not_durable_.front().own;
        }
        return durable_;
    }

    Task<Result<void>> compact(Range range) override {
        CO_TRY(co_await write_out());
        co_return co_await below_->compact(std::move(range));
    }

    [[nodiscard]] storage::EngineStats stats() const override {
        storage::EngineStats stats = below_->stats();
        stats.memory_bytes +=
            (writing_ ? writing_->bytes() : 0) + (filling_ ? filling_->bytes() : 0);
        return stats;
    }

    Task<Result<std::uint64_t>> disk_bytes(Range range) override {
        return below_->disk_bytes(std::move(range));
    }

private:
    // The last batch of a buffer, as we count and as the engine below does.
    struct Written {
        Sequence own;
        Sequence below;
    };

    [[nodiscard]] Layers newest_layers() const {
        const auto all_of = [](const std::shared_ptr<Buffer>& buffer) {
            return Layer{buffer, buffer ? buffer->count() : 0};
        };
        return {MUTANT(engine_reads_past_the_buffer) ? Layer{} : all_of(writing_),
                all_of(filling_)};
    }

    [[nodiscard]] State state_at(const Snapshot* at) const {
        return at == nullptr ? State{newest_layers(), nullptr}
                             : static_cast<const LateSnapshot&>(*at).state;
    }

    // A prefetch of the newest state waits for all folded rows: their thread is also its own.
    Task<Result<void>> await_folded_rows(State& state) {
        const auto has_some = [](const Layer& layer) {
            return layer.buffer && layer.buffer->has_folded_rows();
        };
        for (const Sequence wanted = applied_;
             !state.below && written_ < wanted && std::ranges::any_of(newest_layers(), has_some);) {
            if (trouble_) {
                co_return std::unexpected(*trouble_);
            }
            co_await tried_.wait();
            state.layers = newest_layers();
        }
        co_return Result<void>();
    }

    Task<Result<void>> bring_keys(std::vector<Bytes> keys, State state) {
        CO_TRY(co_await await_folded_rows(state));
        co_return co_await below_->prefetch(std::move(keys), state.below.get());
    }

    Task<Result<void>> bring_ranges(std::vector<Range> ranges, std::size_t bytes_max, State state) {
        CO_TRY(co_await await_folded_rows(state));
        CO_TRY(co_await below_->prefetch_ranges(ranges, bytes_max, state.below.get()));
        for (Range& range : ranges) {
            Layers layers = state.layers;
            if (narrow(layers, range.from, range.until)) {
                CO_TRY(co_await bring_behind_removed(std::move(range), bytes_max,
                                                     {std::move(layers), state.below}));
            }
        }
        co_return Result<void>();
    }

    // The engine below has brought in its first keys. The layers may have removed any number of
    // those. So this goes the way that a reader will go, and brings in what it lacks.
    Task<Result<void>> bring_behind_removed(Range range, std::size_t bytes_max, State state) {
        auto owned = std::make_unique<Traced>(CO_TRY(below_->cursor(range, state.below.get())));
        const Traced& traced = *owned;
        const auto cursor = lay_over(std::move(owned), state.layers, range);
        for (int pass = 0; pass < kPassesMax; ++pass) {
            Cursor::SeekResult place = CO_TRY(cursor->seek(range.from));
            if (place != Cursor::SeekResult::kWouldBlock) {
                break;
            }
            for (Bytes from = range.from;
                 place == Cursor::SeekResult::kWouldBlock && traced.wanted() > from;) {
                from = traced.wanted();
                std::vector<Range> rest(1, {from, range.until});
                CO_TRY(co_await below_->prefetch_ranges(std::move(rest), bytes_max,
                                                        state.below.get()));
                place = CO_TRY(cursor->seek(from));
            }
        }
        co_return Result<void>();
    }

    // Hands the buffer that fills to write(), if it is due and write() is free.
    void seal() {
        if (!writing_ && filling_ &&
            (filling_->bytes() >= options_.write_bytes || filling_->ranges() > 0 ||
             wanted_ > written_)) {
            writing_ = std::exchange(filling_, nullptr);
            writing_until_ = applied_;
            sealed_.wake_all();
        }
    }

    Task<Result<Sequence>> try_to_write() {
        std::shared_ptr<Buffer> rows = writing_;
        if (rows->has_folded_rows()) {
            auto unfolding =
                world::off_reactor(world_, [rows] { return rows->unfolded(rows->count()); });
            rows = CO_TRY(co_await std::move(unfolding));
        }
        auto applying = below_->apply_off_reactor([rows] { return rows->sorted(); });
        Result<Sequence> below = co_await std::move(applying);
        if (!below) {  // Readers must not wait for room on the disk.
            writing_ = std::move(rows);
            if (filling_ && filling_->has_folded_rows()) {
                filling_ = CO_TRY(filling_->unfolded(filling_->count()));
            }
        }
        co_return below;
    }

    Task<void> write() {
        for (;;) {
            while (!writing_) {
                co_await sealed_.wait();
            }
            const Result<Sequence> below = co_await try_to_write();
            const bool is_trouble = !below && below.error().code != Errc::kRetry;
            trouble_ = is_trouble ? std::optional(below.error()) : std::nullopt;
            tried_.wake_all();
            if (!below && !MUTANT(engine_drops_a_refused_buffer)) {
                co_await world_.sleep_for(is_trouble ? kAgainAfterTrouble : kAgainAfterStall);
                continue;
            }
            written_ = writing_until_;
            not_durable_.push_back({written_, below.value_or(Sequence{})});
            static_cast<void>(durable());  // Keeps not_durable_ short.
            writing_.reset();
            seal();
        }
    }

    Task<void> write_now_and_then() {
        for (;;) {
            co_await world_.sleep_for(kWriteEvery);
            wanted_ = applied_;
            seal();
        }
    }

    // Ends when the engine below has all that was applied before, or has refused it for trouble.
    Task<Result<void>> write_out() {
        const Sequence wanted = wanted_ = applied_;
        seal();
        while (written_ < wanted) {
            co_await tried_.wait();
            if (trouble_) {
                co_return std::unexpected(*trouble_);
            }
        }
        co_return Result<void>();
    }

    World& world_;
    std::unique_ptr<storage::BulkEngine> below_;
    BufferOptions options_;
    std::shared_ptr<Buffer> filling_;  // Null, or it has taken a batch.
    std::shared_ptr<Buffer> writing_;
    std::optional<Error> trouble_;  // What the last try was refused with, unless a stall.

    Sequence applied_;
    Sequence wanted_;         // Up to here batches are written without delay.
    Sequence writing_until_;  // The last batch in writing_.
    Sequence written_;
    mutable std::deque<Written> not_durable_;
    mutable Sequence durable_;

    world::Signal sealed_;
    world::Signal tried_;
    world::Scope tasks_;  // End first.
};

}  // namespace

std::unique_ptr<Engine> add_write_buffer(World& world, std::unique_ptr<storage::BulkEngine> below,
                                         BufferOptions options) {
    return std::make_unique<BufferedEngine>(world, std::move(below), options);
}

}  // namespace distkv::write_buffer
