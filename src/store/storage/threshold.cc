#include "storage/threshold.h"

#include "base/codec.h"

namespace distkv::storage {

using model::VersionVector;

namespace {
constexpr std::uint8_t kVersion = 1;
}

Bytes encode_threshold(const VersionVector& collected) {
    base::Encoder out;
    out.fixed(kVersion);
    collected.encode(out);
    return std::move(out).take();
}

Result<VersionVector> decode_threshold(ByteView bytes) {
    base::Decoder in(bytes);
    static_cast<void>(TRY(in.version(kVersion)));  // There is only one so far.
    VersionVector collected = TRY(VersionVector::decode(in));
    TRY(in.finish());
    return collected;
}

}  // namespace distkv::storage
