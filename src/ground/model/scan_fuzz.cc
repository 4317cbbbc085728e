// Any bytes are decoded or refused, without a crash. What is decoded encodes to the same bytes.
#include "model/scan.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace distkv;
    const ByteView bytes(reinterpret_cast<const char*>(data), size);
    if (const auto scan = model::decode_scan(bytes)) {
        CHECK(model::encode(*scan) == bytes);
    }
    if (const auto page = model::decode_scan_page(bytes)) {
        CHECK(model::encode(*page) == bytes);
    }
    return 0;
}
