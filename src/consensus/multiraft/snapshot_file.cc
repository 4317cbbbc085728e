#include "multiraft/snapshot_file.h"

#include "base/crc32c.h"

namespace distkv::multiraft {

namespace {

constexpr std::size_t kFileReadBytes = std::size_t{256} << 10;

}  // namespace

Task<Result<void>> FileSink::write(Bytes piece) {
    size_ += piece.size();
    crc_ = base::crc32c(piece, crc_);
    co_return co_await file_.append(std::move(piece));
}

Task<Result<Bytes>> FileSource::read(std::size_t bytes_max) {
    const std::size_t wanted = std::min<std::uint64_t>({bytes_max, kFileReadBytes, size_ - at_});
    Bytes piece = CO_TRY(co_await file_.read(at_, wanted));
    if (piece.size() != wanted) {
        co_return fail(Errc::kCorrupt, "a snapshot's file is shorter than it was");
    }
    at_ += wanted;
    co_return piece;
}

Task<Result<void>> verify(world::File& file, std::uint64_t size, std::uint32_t crc) {
    FileSource source(file, size);
    std::uint32_t found = 0;
    for (;;) {
        const Bytes piece = CO_TRY(co_await source.read(kFileReadBytes));
        if (piece.empty()) {
            break;
        }
        found = base::crc32c(piece, found);
    }
    if (found != crc) {
        co_return fail(Errc::kCorrupt, "the checksum of a snapshot does not match");
    }
    co_return Result<void>();
}

}  // namespace distkv::multiraft
