// Compresses and decompresses the traffic between regions (zstd).
//
//     byte    0: the rest is uncompressed; 1: it is compressed
//     bytes   the rest
#pragma once

#include "base/prelude.h"

struct ZSTD_CCtx_s;
struct ZSTD_DCtx_s;

namespace distkv::replication {

class Packer {
public:
    Packer();
    ~Packer();
    Packer(const Packer&) = delete;
    Packer& operator=(const Packer&) = delete;

    // Leaves the bytes uncompressed if they are short, or would not shrink.
    Bytes pack(ByteView bytes);

    // kCorrupt: the bytes are malformed, or unpack to more than a frame may hold.
    Result<Bytes> unpack(ByteView packed);

private:
    struct End {
        void operator()(ZSTD_CCtx_s* context) const;
        void operator()(ZSTD_DCtx_s* context) const;
    };
    std::unique_ptr<ZSTD_CCtx_s, End> packs_;  // Kept, because contexts are expensive to create.
    std::unique_ptr<ZSTD_DCtx_s, End> unpacks_;
};

}  // namespace distkv::replication
