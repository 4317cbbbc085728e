// Any bytes are decoded or refused, without a crash. What is decoded encodes to the same bytes.
#include "model/request.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace distkv;
    const ByteView bytes(reinterpret_cast<const char*>(data), size);
    model::Explanation how;
    if (const auto request = model::decode_request(bytes, &how)) {
        CHECK(model::encode(*request) == bytes);
    }
    return 0;
}
