#include "replication/packer.h"

#include <zstd.h>

namespace distkv::replication {

namespace {

constexpr char kAsItWas = 0;
constexpr char kCompressed = 1;
constexpr std::size_t kWorthIt = 256;
// The fastest level that still finds repetitions: batches must not wait for better compression.
constexpr int kLevel = 1;

}  // namespace

void Packer::End::operator()(ZSTD_CCtx_s* context) const {
    ZSTD_freeCCtx(context);
}

void Packer::End::operator()(ZSTD_DCtx_s* context) const {
    ZSTD_freeDCtx(context);
}

Packer::Packer() : packs_(ZSTD_createCCtx()), unpacks_(ZSTD_createDCtx()) {
    CHECK(packs_ && unpacks_, "out of memory");
}

Packer::~Packer() = default;

Bytes Packer::pack(ByteView bytes) {
    if (bytes.size() >= kWorthIt) {
        Bytes packed(1 + ZSTD_compressBound(bytes.size()), kCompressed);
        const std::size_t size = ZSTD_compressCCtx(
            packs_.get(), packed.data() + 1, packed.size() - 1, bytes.data(), bytes.size(), kLevel);
        if (ZSTD_isError(size) == 0 && size < bytes.size()) {
            packed.resize(1 + size);
            return packed;
        }
    }
    Bytes packed(1, kAsItWas);
    packed += bytes;
    return packed;
}

Result<Bytes> Packer::unpack(ByteView packed) {
    if (packed.empty() || packed[0] < kAsItWas || packed[0] > kCompressed) {
        return fail(Errc::kCorrupt, "unknown compression format");
    }
    const ByteView rest = packed.substr(1);
    if (packed[0] == kAsItWas) {
        return Bytes(rest);
    }
    // zstd's values for "size unknown" and "error" also exceed the limit.
    const unsigned long long size = ZSTD_getFrameContentSize(rest.data(), rest.size());
    if (size > base::limits::kFrameBytesMax) {
        return fail(Errc::kCorrupt, "the decompressed data exceeds the frame limit");
    }
    Bytes bytes(static_cast<std::size_t>(size), '\0');
    const std::size_t made =
        ZSTD_decompressDCtx(unpacks_.get(), bytes.data(), bytes.size(), rest.data(), rest.size());
    if (ZSTD_isError(made) != 0 || made != bytes.size()) {
        return fail(Errc::kCorrupt, "the compressed data is corrupt");
    }
    return bytes;
}

}  // namespace distkv::replication
