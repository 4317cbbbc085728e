// Whatever another host sends: decoded or refused, never a crash; what is decoded encodes to
// itself.
#include "multiraft/frame.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace distkv;
    const ByteView bytes(reinterpret_cast<const char*>(data), size);
    const auto items = multiraft::decode_frame(bytes);
    if (!items) {
        return 0;
    }
    base::Encoder out;
    out.fixed(multiraft::kFrameVersion);
    for (const multiraft::Item& item : *items) {
        multiraft::encode(item, out);
    }
    CHECK(out.view() == bytes);
    CHECK(multiraft::decode_frame(out.view()).value() == *items);
    return 0;
}
