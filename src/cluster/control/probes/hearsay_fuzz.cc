// Any bytes decode as a voter's sightings or are refused, without a crash. They begin as a cursor.
#include "control/probes/hearsay.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace distkv;
    const ByteView bytes(reinterpret_cast<const char*>(data), size);
    if (const auto sightings = control::decode_sightings(bytes)) {
        CHECK(control::decode_sightings(control::encode(*sightings)).value() == *sightings);
    }
    return 0;
}
