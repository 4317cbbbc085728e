#include "partition/machine/saved_state.h"

namespace distkv::partition {

namespace {

constexpr std::size_t kPieceBytes = std::size_t{64} << 10;
constexpr std::size_t kLengthBytesMax = 10;  // The longest varint.
constexpr std::size_t kBatchBytes = std::size_t{1} << 20;
constexpr std::size_t kSnapshotLoadBytes = std::size_t{1} << 20;
constexpr int kRowsAtOnce = 256;  // One step.

using TakeNamed = std::function<Task<Result<void>>(ByteView name, Bytes value)>;

Task<Result<void>> save_rows(Store& store, storage::Range rows, const FrozenState& frozen,
                             const TakeNamed& take) {
    const storage::Snapshot& snapshot = *frozen.snapshot;
    const auto cursor = CO_TRY(store.engine().cursor(rows, &snapshot));
    auto place = CO_TRY(cursor->seek(rows.from));
    for (int n = 1; place != storage::Cursor::SeekResult::kEnd; ++n) {
        if (place == storage::Cursor::SeekResult::kWouldBlock) {
            CO_TRY(co_await store.engine().prefetch_ranges({rows}, kSnapshotLoadBytes, &snapshot));
            place = CO_TRY(cursor->seek(rows.from));
            continue;
        }
        rows.from = Bytes(cursor->key()) + '\0';  // Where to resume.
        CO_TRY(co_await take(ByteView(rows.from).substr(0, rows.from.size() - 1),
                             Bytes(cursor->value())));
        if (n % kRowsAtOnce == 0) {
            co_await store.world().pace(frozen.share);
        }
        place = CO_TRY(cursor->next());
    }
    co_return Result<void>();
}

}  // namespace

Task<Result<void>> PieceWriter::add(ByteView bytes) {
    piece_.bytes(bytes);
    if (piece_.view().size() >= kPieceBytes) {
        CO_TRY(co_await finish());
    }
    co_return Result<void>();
}

Task<Result<void>> PieceWriter::finish() {
    Bytes piece = std::move(piece_).take();
    piece_ = {};
    if (!piece.empty()) {
        CO_TRY(co_await sink_.write(std::move(piece)));
    }
    co_return Result<void>();
}

Task<Result<std::optional<Bytes>>> PieceReader::next() {
    for (;;) {
        CHECK(used_ <= held_.size());
        base::Decoder in(ByteView(held_).substr(used_));
        const auto bytes = in.bytes(base::limits::kFrameBytesMax);
        if (bytes) {
            Bytes found(*bytes);
            used_ = held_.size() - in.rest().size();
            co_return found;
        }
        // The length is too large, or its varint never ends.
        const std::size_t held = held_.size() - used_;
        if (held > base::limits::kFrameBytesMax + kLengthBytesMax) {
            co_return std::unexpected(bytes.error());
        }
        held_.erase(0, used_);
        used_ = 0;
        const Bytes more = CO_TRY(co_await source_.read(kPieceBytes));
        if (more.empty() && held == 0) {
            co_return std::nullopt;
        }
        if (more.empty()) {
            co_return fail(Errc::kCorrupt, "a snapshot ends in the middle of a row");
        }
        held_ += more;
    }
}

Task<Result<void>> save_state(Store& store, const FrozenState& frozen, multiraft::Sink& sink) {
    PieceWriter out(sink);
    CO_TRY(co_await out.add(encode(frozen.record)));
    const TakeNamed take = [&out](ByteView name, Bytes value) -> Task<Result<void>> {
        CO_TRY(co_await out.add(name));
        co_return co_await out.add(value);
    };
    for (storage::Range& rows : frozen.rows.all_of(frozen.record)) {
        CO_TRY(co_await save_rows(store, std::move(rows), frozen, take));
    }
    co_return co_await out.finish();
}

Task<Result<void>> copy_state(Store& store, const FrozenState& frozen, const TakeRow& take) {
    using enum Copied::Row::Of;
    const GroupState& state = frozen.record.state;
    CHECK(has_passed(frozen.record.mark.at, frozen.record.rows_until), "no row is ahead");
    const std::array kinds{kKeys, kPast, kJournal};
    for (const Copied::Row::Of kind : std::span(kinds).first(state.journal_ms > 0 ? 3 : 2)) {
        const storage::Range rows = frozen.rows.of_kind(state, kind);
        const std::size_t shared = kind == kKeys ? storage::kSpaceBytes : rows.from.size();
        const TakeNamed pass_on = [&](ByteView name, Bytes value) -> Task<Result<void>> {
            return take({kind, Bytes(name.substr(shared)), std::move(value)});
        };
        CO_TRY(co_await save_rows(store, rows, frozen, pass_on));
    }
    co_return Result<void>();
}

Task<Result<Record>> read_record(PieceReader& in) {
    const std::optional<Bytes> saved = CO_TRY(co_await in.next());
    co_return decode_record(saved.value_or(""));
}

Task<Result<void>> load_state(Store& store, PieceReader& in, std::vector<storage::Range> rows) {
    const auto belongs_here = [&](const Bytes& name) {
        return std::ranges::any_of(
            rows, [&](const auto& range) { return range.from <= name && name < range.until; });
    };
    storage::Batch batch;
    for (;;) {
        std::optional<Bytes> name = CO_TRY(co_await in.next());
        if (!name) {
            break;
        }
        std::optional<Bytes> value = CO_TRY(co_await in.next());
        if (!value || !belongs_here(*name)) {
            co_return fail(Errc::kCorrupt, value ? "a snapshot has rows of another partition"
                                                 : "a snapshot ends with a row that has no value");
        }
        batch.put(*std::move(name), *std::move(value));
        if (batch.bytes() >= kBatchBytes) {
            co_await store.world().pace(world::Share::kHalf);
            CO_TRY(co_await store.apply(std::exchange(batch, {})));
        }
    }
    co_return co_await store.apply(std::move(batch));
}

}  // namespace distkv::partition
