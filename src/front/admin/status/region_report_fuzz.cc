// Any bytes decode as a report or are refused, without a crash. A report encodes to the same bytes.
#include "admin/status/region_report.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace distkv;
    const ByteView bytes(reinterpret_cast<const char*>(data), size);
    if (const auto report = admin::decode_region_report(bytes)) {
        CHECK(admin::decode_region_report(admin::encode(*report)).value() == *report);
    }
    return 0;
}
