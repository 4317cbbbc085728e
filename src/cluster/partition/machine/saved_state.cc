#include "partition/machine/saved_state.h"

namespace distkv::partition {

namespace {

constexpr std::size_t kPieceBytes = std::size_t{64} << 10;
constexpr std::size_t kLengthBytesMax = 10;  // The longest varint.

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

}  // namespace distkv::partition
