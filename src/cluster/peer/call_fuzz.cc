// Any bytes decode as a call or are refused, without a crash. A call encodes to the same bytes.

#include "peer/call_frame.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace distkv;
    const ByteView bytes(reinterpret_cast<const char*>(data), size);
    if (const auto call = peer::decode_call(bytes)) {
        const Bytes again = std::visit([](const auto& what) { return peer::encode(what); }, *call);
        CHECK(again == bytes);
    }
    return 0;
}
