// Any file is read or refused, without a crash. What is read encodes to the same bytes.

#include "clock/ceiling_file.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace distkv;
    const ByteView bytes(reinterpret_cast<const char*>(data), size);
    if (const auto ceiling = clock::decode_ceiling(bytes)) {
        CHECK(clock::encode_ceiling(*ceiling) == bytes);
    }
    return 0;
}
