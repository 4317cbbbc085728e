#include "backup/manifest.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const distkv::base::ByteView bytes(reinterpret_cast<const char*>(data), size);
    if (const auto manifest = distkv::backup::decode_manifest(bytes)) {
        CHECK(encode(*manifest) == bytes);
    }
    return 0;
}
