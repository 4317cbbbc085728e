// Any file is read or refused, without a crash. What is read encodes to the same bytes.
#include "node/joining/identity.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace distkv;
    const ByteView text(reinterpret_cast<const char*>(data), size);
    if (const auto identity = node::decode_identity(text)) {
        CHECK(node::encode(*identity) == text);
    }
    return 0;
}
